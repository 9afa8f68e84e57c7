import { reservationIdSchema } from "@pi-controller/hardware/schemas";
import type { Right } from "@pi-controller/procedures/contract";
import { type ErrorCode, nodeIdSchema, type Verb } from "@pi-controller/schema";

export const nodeFields = { id: nodeIdSchema };
export const reservationFields = { id: reservationIdSchema };

/**
 * The path does not name a reservation's namespace. The gateway checks for the right in any namespace, and the owner checks
 * again for the actual one.
 */
export const pinRight = (verb: Verb): Right => ({ verb, resource: "gpio", namespace: { any: true } });
export const reservationRight = (verb: Verb): Right => ({ ...pinRight(verb), name: "id" });

/** Errors of drivers whose board or kernel does not support a request. */
export const hardwareErrors = ["OUT_OF_RANGE", "UNIMPLEMENTED"] as const satisfies readonly ErrorCode[];

export const pinMeanings: Readonly<Partial<Record<ErrorCode, string>>> = {
  NOT_FOUND: "the node or reservation does not exist, or no longer exists",
  ALREADY_EXISTS: "the pin or device is reserved by someone else",
  ABORTED: "the token is not valid any more: the lease has expired, or there is a new holder",
  FAILED_PRECONDITION: "an emergency stop is active, the pin is used by a bus, or the hardware is missing",
  RESOURCE_EXHAUSTED: "a quota, the power budget or a rate limit is exceeded",
  OUT_OF_RANGE: "the hardware does not support this value",
  UNIMPLEMENTED: "the hardware or its driver does not support this",
  UNAVAILABLE: "the node with the pin cannot be reached",
  DEADLINE_EXCEEDED:
    "the node with the pin did not answer in time; the change may have been made, so repeat the request with the same Idempotency-Key",
};
