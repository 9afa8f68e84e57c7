import { gpioViewSchema, nodeGpioSchema, reservationRequestSchema } from "@pi-controller/hardware/schemas";
import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import {
  hardwareErrors,
  nodeFields,
  pinMeanings,
  pinRight,
  reservationFields,
  reservationRight,
} from "./definitions.ts";
import {
  gpioPageSchema,
  gpioQuerySchema,
  modeChangeSchema,
  releaseQuerySchema,
  renewalSchema,
  renewedSchema,
  transferSchema,
} from "./schemas/reservations.ts";

const pins = "/api/v2/pins";

export const showPins = procedure({
  name: "pins.show",
  summary: "Show a node's pins, their capabilities and their reservations",
  input: z.strictObject({
    ...nodeFields,
    levels: z
      .string()
      .regex(/^\d{1,2}(,\d{1,2}){0,63}$/, "must be GPIO numbers, separated by commas, such as 4,17")
      .optional()
      .describe(
        "Free inputs to read without changing their pulls, such as 4,17; needs the right to reserve pins",
      ),
  }),
  output: nodeGpioSchema,
  returns: "The header and its limits",
  right: pinRight("get"),
  errors: ["NOT_FOUND", "DEADLINE_EXCEEDED"],
  http: { method: "GET", path: "/api/v2/nodes/{id}/pins" },
});

export const listReservations = procedure({
  name: "pins.list",
  summary: "List the reservations of pins and devices of all nodes",
  description:
    "Only namespaces that you may list are included. Each pin's observed state comes from its node, and " +
    "is `unknown` if that node does not answer promptly.",
  input: gpioQuerySchema,
  output: gpioPageSchema,
  returns: "One page of reservations",
  right: pinRight("list"),
  findsOutput: ({ name, node, resource }) => (name ?? (node && resource)) !== undefined,
  errors: [],
  http: { method: "GET", path: pins, fromOtherNodes: true },
});

export const reservePin = procedure({
  name: "pins.reserve",
  summary: "Reserve a pin, or a device on a bus, of any node",
  description:
    "The node that has the pin grants the reservation, with a token that every later request must carry. " +
    "The lease ends unless it is renewed within `ttlMs`. To retry after a lost response, send the same " +
    "Idempotency-Key: it returns the same grant.",
  input: reservationRequestSchema,
  output: gpioViewSchema,
  returns: "The reservation is granted",
  right: pinRight("create"),
  changes: "state",
  isFenced: true,
  idempotency: "handler",
  errors: ["NOT_FOUND", "ALREADY_EXISTS", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED", ...hardwareErrors],
  meanings: pinMeanings,
  http: {
    method: "POST",
    path: pins,
    status: 201,
    otherwise: {
      status: 202,
      returns: "The pin is taken; the request is in the queue at `position`",
      applies: ({ state }) => state === "waiting",
    },
    isLocated: true,
  },
});

export const getReservation = procedure({
  name: "pins.get",
  summary: "Show one reservation, with the current state of its pin",
  input: z.strictObject(reservationFields),
  output: gpioViewSchema,
  returns: "The reservation",
  right: reservationRight("get"),
  findsOutput: () => true,
  errors: ["NOT_FOUND", "DEADLINE_EXCEEDED"],
  meanings: pinMeanings,
  http: { method: "GET", path: `${pins}/{id}` },
});

export const releasePin = procedure({
  name: "pins.release",
  summary: "Release a reservation, or leave the queue",
  description:
    "The pin goes to its `onExpire` state, and then to the next request in the queue. `force=true` takes " +
    "it from its holder, and needs the right to revoke gpio instead of the right to delete it. Releasing " +
    "a reservation that has already ended succeeds.",
  input: releaseQuerySchema.extend(reservationFields),
  output: z.null(),
  returns: "The reservation is released",
  right: reservationRight("delete"),
  changes: "state",
  withForce: reservationRight("revoke"),
  turnsOff: () => true,
  effect: "write",
  idempotency: "handler",
  errors: ["NOT_FOUND", "ABORTED", "DEADLINE_EXCEEDED"],
  meanings: pinMeanings,
  http: { method: "DELETE", path: `${pins}/{id}` },
});

export const renewPin = procedure({
  name: "pins.renew",
  summary: "Renew a lease before it ends",
  input: renewalSchema.extend(reservationFields),
  output: renewedSchema,
  returns: "The remaining time",
  right: reservationRight("update"),
  changes: "state",
  isFrequent: true,
  idempotency: "handler",
  errors: ["NOT_FOUND", "ABORTED", "DEADLINE_EXCEEDED"],
  meanings: pinMeanings,
  http: { method: "POST", path: `${pins}/{id}/renew`, body: renewalSchema },
});

export const setPinMode = procedure({
  name: "pins.set-mode",
  summary: "Change the mode of a reserved pin",
  description:
    "The reservation, its token and its lease stay the same. The pin starts at the new mode's initial " +
    "level or duty cycle. If the change fails, the old mode remains.",
  input: modeChangeSchema.extend(reservationFields),
  output: gpioViewSchema,
  returns: "The reservation, with its new mode",
  right: reservationRight("update"),
  changes: "state",
  isFrequent: true,
  isFenced: true,
  idempotency: "handler",
  errors: [
    "NOT_FOUND",
    "ABORTED",
    "ALREADY_EXISTS",
    "FAILED_PRECONDITION",
    "DEADLINE_EXCEEDED",
    ...hardwareErrors,
  ],
  meanings: pinMeanings,
  http: { method: "PUT", path: `${pins}/{id}/mode`, body: modeChangeSchema },
});

export const transferPin = procedure({
  name: "pins.transfer",
  summary: "Hand a reservation over to another user",
  description: "The pin keeps its state. The new holder gets a new token, and the old one becomes invalid.",
  input: transferSchema.extend(reservationFields),
  output: gpioViewSchema,
  returns: "The reservation, with its new holder and token",
  right: reservationRight("update"),
  changes: "state",
  isFenced: true,
  idempotency: "handler",
  errors: ["NOT_FOUND", "ABORTED", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED"],
  meanings: pinMeanings,
  http: { method: "POST", path: `${pins}/{id}/transfer`, body: transferSchema },
});
