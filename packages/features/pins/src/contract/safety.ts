import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import { nodeFields } from "./definitions.ts";
import {
  clearRequestSchema,
  gpioPolicyBodySchema,
  gpioPolicySchema,
  gpioQuotaBodySchema,
  gpioQuotaListSchema,
  gpioQuotaSchema,
  gpioQuotaViewSchema,
  stopListSchema,
  stopRequestSchema,
} from "./schemas/safety.ts";

const stops = "/api/v2/pin-stops";
const stopOfNode = "/api/v2/nodes/{id}/pin-stop";
const quotas = "/api/v2/pin-quotas";
const policy = "/api/v2/pin-policy";
const clearing =
  "Ends the stops that you name in `stops`, or else your own. Outputs stay safe until the next write.";
const UNNAMED = "the active stops are not yours or have different reasons, so you must name them";
const meanings = {
  UNAVAILABLE: "the node cannot be reached",
  DEADLINE_EXCEEDED: "the node did not answer in time; the change may have been made",
};

export const listStops = procedure({
  name: "pins.list-stops",
  summary: "List active emergency stops",
  input: z.strictObject({}),
  output: stopListSchema,
  returns: "The mesh-wide stops, and those of single nodes",
  right: { verb: "list", resource: "gpio-stops" },
  errors: [],
  http: { method: "GET", path: stops },
});

export const stopAllPins = procedure({
  name: "pins.stop-all",
  summary: "Stop all outputs of all nodes",
  description:
    "Every output goes to its safe state, and stays there until the stop is cleared and the output is " +
    "written again. Nodes that are down or not responding are listed in `unconfirmed`, and stop as soon as they " +
    "reconnect. I2C and SPI devices without a safe transaction stay as they are, and are listed in " +
    "`unprotected`. The body is optional.",
  input: stopRequestSchema,
  output: stopListSchema,
  returns: "The active stops, and the nodes that have not confirmed them",
  right: { verb: "create", resource: "gpio-stops" },
  changes: "state",
  idempotency: "handler",
  errors: ["DEADLINE_EXCEEDED"],
  meanings,
  isUrgent: true,
  http: { method: "POST", path: stops, fromOtherNodes: true },
});

export const clearStopOfAll = procedure({
  name: "pins.clear-stop-of-all",
  summary: "Clear the emergency stop of the whole mesh",
  description: `${clearing} Stops of single nodes are cleared one by one.`,
  input: clearRequestSchema,
  output: stopListSchema,
  returns: "The stops that are still active",
  right: { verb: "delete", resource: "gpio-stops" },
  changes: "state",
  effect: "write",
  idempotency: "handler",
  errors: ["FAILED_PRECONDITION", "DEADLINE_EXCEEDED"],
  meanings: { ...meanings, FAILED_PRECONDITION: UNNAMED },
  http: { method: "DELETE", path: stops },
});

export const stopPins = procedure({
  name: "pins.stop",
  summary: "Stop all outputs of one node",
  description: "Like the mesh-wide emergency stop, for the outputs of one node. The body is optional.",
  input: stopRequestSchema.extend(nodeFields),
  output: stopListSchema,
  returns: "The active stops",
  right: { verb: "create", resource: "gpio-stops", name: "id" },
  changes: "state",
  idempotency: "handler",
  errors: ["NOT_FOUND", "DEADLINE_EXCEEDED"],
  meanings,
  isUrgent: true,
  http: { method: "POST", path: stopOfNode, body: stopRequestSchema, fromOtherNodes: true },
});

export const clearStop = procedure({
  name: "pins.clear-stop",
  summary: "Clear the emergency stop of one node",
  description: `${clearing} A mesh-wide stop still applies.`,
  input: clearRequestSchema.extend(nodeFields),
  output: stopListSchema,
  returns: "The stops that are still active",
  right: { verb: "delete", resource: "gpio-stops", name: "id" },
  changes: "state",
  effect: "write",
  idempotency: "handler",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED"],
  meanings: { ...meanings, FAILED_PRECONDITION: UNNAMED },
  http: { method: "DELETE", path: stopOfNode },
});

export const listPinQuotas = procedure({
  name: "pin-quotas.list",
  summary: "List quotas of pins and devices, and their use",
  input: z.strictObject({}),
  output: gpioQuotaListSchema,
  returns: "The quotas of all namespaces that have one",
  right: { verb: "list", resource: "gpio-quotas", namespace: { any: true } },
  errors: [],
  http: { method: "GET", path: quotas },
});

export const getPinQuota = procedure({
  name: "pin-quotas.get",
  summary: "Show the quota of a namespace, and its use",
  input: gpioQuotaSchema.pick({ namespace: true }),
  output: gpioQuotaViewSchema,
  returns: "The quota and its usage",
  right: listPinQuotas.right,
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${quotas}/{namespace}` },
});

/** Needs a mesh-wide right to quotas, so that a user with all rights in a namespace cannot raise their own limit. */
export const setPinQuota = procedure({
  name: "pin-quotas.set",
  summary: "Set the quota of a namespace in the whole mesh",
  description: "Fields that are left out are not limited. Existing reservations are kept.",
  input: gpioQuotaSchema,
  output: gpioQuotaViewSchema,
  returns: "The quota and its usage",
  right: { verb: "create", resource: "gpio-quotas" },
  changes: "configuration",
  isRevised: true,
  errors: [],
  http: { method: "PUT", path: `${quotas}/{namespace}`, body: gpioQuotaBodySchema },
});

export const removePinQuota = procedure({
  name: "pin-quotas.remove",
  summary: "Remove the quota of a namespace",
  input: gpioQuotaSchema.pick({ namespace: true }),
  output: z.null(),
  returns: "The namespace has no quota",
  right: { verb: "delete", resource: "gpio-quotas" },
  changes: "configuration",
  isRevised: true,
  errors: ["NOT_FOUND"],
  http: { method: "DELETE", path: `${quotas}/{namespace}` },
});

export const getPinPolicy = procedure({
  name: "pin-policy.get",
  summary: "Show the safety policy",
  input: z.strictObject({}),
  output: gpioPolicySchema,
  returns: "The policy",
  right: { verb: "get", resource: "gpio-policy" },
  isRevised: true,
  errors: [],
  http: { method: "GET", path: policy },
});

export const setPinPolicy = procedure({
  name: "pin-policy.set",
  summary:
    "Set the safety policy: what nodes do on under-voltage and overheating, and the power budget of a board",
  description: "Fields that are left out get their default.",
  input: gpioPolicyBodySchema,
  output: gpioPolicySchema,
  returns: "The new policy",
  right: { verb: "update", resource: "gpio-policy" },
  changes: "configuration",
  isRevised: true,
  errors: [],
  http: { method: "PUT", path: policy },
});
