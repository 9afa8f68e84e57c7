import { procedure } from "@pi-controller/procedures/contract";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import * as z from "zod";
import { nodeFields } from "./definitions.ts";
import {
  clearRequestSchema,
  gpioPolicySchema,
  gpioQuotaSchema,
  gpioQuotaViewSchema,
  stopListSchema,
  stopRequestSchema,
} from "./schemas/safety.ts";

const stops = "/api/v2/pin-stops";
const stopOfNode = "/api/v2/nodes/{id}/pin-stop";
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

const mayListQuotas = { verb: "list", resource: "gpio-quotas", namespace: { any: true } } as const;

/** Changes need a mesh-wide right, so that a user with all rights in a namespace cannot raise their own limit. */
export const pinQuotas = defineResource({
  kind: "pin-quotas",
  noun: "pin quota",
  limit: 1_000,
  key: ["namespace"],
  spec: gpioQuotaSchema,
  shown: gpioQuotaViewSchema,
  page: "pins/limits",
  rights: {
    list: mayListQuotas,
    get: mayListQuotas,
    save: { verb: "create", resource: "gpio-quotas" },
    delete: { verb: "delete", resource: "gpio-quotas" },
  },
  names: { delete: "pin-quotas.remove" },
  details: {
    list: { summary: "List quotas of pins and devices, and their use" },
    get: { summary: "Show the quota of a namespace, and its use" },
    set: {
      summary: "Set the quota of a namespace in the whole mesh",
      description: "Fields that are left out are not limited. Existing reservations are kept.",
      http: { body: gpioQuotaSchema.omit({ namespace: true }) },
    },
    delete: { summary: "Remove the quota of a namespace" },
    history: { right: { ...mayListQuotas, namespace: { any: true, field: "namespace" } } },
  },
});
export const {
  list: listPinQuotas,
  get: getPinQuota,
  set: setPinQuota,
  delete: removePinQuota,
  history: getPinQuotaHistory,
  undo: undoPinQuota,
} = pinQuotas.procedures;

export const pinPolicy = defineResource({
  kind: "pin-policy",
  noun: "safety policy",
  ...setting({ verb: "get", resource: "gpio-policy" }, { verb: "update", resource: "gpio-policy" }),
  spec: gpioPolicySchema,
  shown: gpioPolicySchema,
  page: "pins/limits",
  verbs: ["get", "set", "history", "undo"],
  details: {
    set: {
      summary:
        "Set the safety policy: what nodes do on under-voltage and overheating, and the power budget of a board",
      description: "Fields that are left out get their default.",
    },
  },
});
export const { get: getPinPolicy, set: setPinPolicy } = pinPolicy.procedures;
