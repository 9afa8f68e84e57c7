import {
  dnsLabelSchema,
  namespaceSchema,
  nodeIdSchema,
  remoteValueSchema,
  timestampSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { safeTransactionSchema } from "./bus.ts";
import {
  gpioModeSchema,
  gpioResourceTextSchema,
  gpioValueSchema,
  levelSchema,
  observedSchema,
} from "./pin.ts";
import { fencingTokenSchema } from "./token.ts";

/** The state that a pin takes when its lease ends. `input` pulls an output toward off, and `hold` leaves it unchanged. */
export const onExpireSchema = z.enum(["low", "high", "input", "hold"]);
export type OnExpire = z.infer<typeof onExpireSchema>;

/** `<first 8 hex digits of the SHA-256 of the owner's node id>-<ULID>`, so that any peer can find the owner. */
export const reservationIdSchema = z
  .string()
  .regex(/^[0-9a-f]{8}-[0-7][0-9A-HJKMNP-TV-Z]{25}$/, "must be a reservation id");
export type ReservationId = z.infer<typeof reservationIdSchema>;

export const reservationNameSchema = dnsLabelSchema;

/** The length of a lease. A shorter one could not be renewed in time over a slow network. */
export const ttlMsSchema = z
  .int()
  .min(500)
  .max(30 * 24 * 3_600_000);

const terms = {
  namespace: namespaceSchema.default("default").describe("Namespace of the reservation"),
  name: reservationNameSchema.optional().describe("Name of the reservation, such as garden-pump"),
  purpose: z.string().max(200).default("").describe("What the pin is used for, for others to read"),
  mode: gpioModeSchema.describe("How the pin is used"),
  /** Null: the reservation lasts until it is released. */
  ttlMs: ttlMsSchema.nullable().default(60_000).describe("Length of the lease"),
  onExpire: onExpireSchema.default("input").describe("What the pin does when the lease ends"),
  safeTransaction: safeTransactionSchema
    .optional()
    .describe("For a device on a bus: what to send at an emergency stop, and when the lease ends"),
  watchdogMs: z
    .int()
    .min(50)
    .max(3_600_000)
    .nullable()
    .default(null)
    .describe("End the lease if nothing is written for this long"),
  priority: z
    .int()
    .min(-100)
    .max(100)
    .default(0)
    .describe("Priority in the queue, from -100 to 100; higher goes first"),
  preemptible: z.boolean().default(false).describe("Let somebody with a higher priority take the pin"),
  powerMilliwatts: z
    .number()
    .min(0)
    .max(100_000)
    .default(0)
    .describe("Power that the connected device draws, checked against the budgets"),
  /** A kept value is on disk before its write is acknowledged. Otherwise a restart begins with `initial`. */
  keep: z
    .boolean()
    .optional()
    .describe("Keep the value across a restart (default: only if the lease never ends)"),
} as const;

/** Body of `POST /api/v2/pins`: a claim on one pin or device of one node. */
export const reservationRequestSchema = z.strictObject({
  /** The node that has the pin. */
  node: nodeIdSchema,
  resource: gpioResourceTextSchema.describe(
    "A pin or device, such as GPIO17, header:11, i2c-1:0x48 or spi-0.0",
  ),
  ...terms,
  waitMs: z
    .int()
    .min(0)
    .max(3_600_000)
    .default(0)
    .describe("How long to wait in the queue if the pin is taken"),
  preempt: z
    .boolean()
    .default(false)
    .describe("Take the pin from a preemptible holder with a lower priority"),
});
export type ReservationRequest = z.infer<typeof reservationRequestSchema>;

/**
 * New settings for a granted reservation, which replace all of its old ones. The kind of mode cannot change, and the mode's
 * initial value is ignored.
 */
export const amendmentSchema = reservationRequestSchema.pick({
  mode: true,
  ttlMs: true,
  onExpire: true,
  safeTransaction: true,
  watchdogMs: true,
  powerMilliwatts: true,
});
export type Amendment = z.infer<typeof amendmentSchema>;

export const holderSchema = z.object({
  userName: z.string().max(64),
  /** Null for a user who is known only to an OpenID provider. */
  userId: z.string().max(64).nullable(),
});
export type Holder = z.infer<typeof holderSchema>;

/** A granted or queued reservation, stored as `gpio-reservations/<id>` in its owner's document. It is deleted when it ends. */
export const reservationRecordSchema = z.object({
  /** Identifies the reservation, not the pin. */
  id: reservationIdSchema,
  /** Canonical: `GPIO18`, `i2c-1:0x48`, `spi-0.0`, `mcp23017@1-20:3`, or `i2c-1` for a whole bus that a script or job opens. */
  resource: z.string().max(16),
  ...terms,
  /** Whether its value is kept across a restart. */
  keep: z.boolean(),
  /** The user who reserved it. */
  holder: holderSchema,
  /** The session, API token or certificate with which it was requested, until it is handed over. */
  credentialId: z.string().max(128).optional(),
  /** Whether it has the pin, or is in the queue. */
  state: z.enum(["granted", "waiting"]),
  /** Null while it waits. */
  token: fencingTokenSchema.nullable(),
  /** When it was requested. Requests of equal priority are queued in the order of `id`. */
  requestedAt: timestampSchema,
  /** Null while it waits. */
  grantedAt: timestampSchema.nullable(),
  /** When a queued request gives up. */
  waitsUntil: timestampSchema.nullable(),
  /** The end of the lease as first granted. Renewals are known only to the owner, and are not stored here. */
  expiresAt: timestampSchema.nullable(),
  /**
   * `waitsUntil` or `expiresAt` on the owner's monotonic clock. It is valid until that machine reboots, even if its wall clock
   * is set. Left out if there is no end.
   */
  uptimeEnd: z.object({ bootId: z.string().max(64), endsAtMs: z.number().nonnegative() }).optional(),
  /** The id of the boot during which it was requested, if a reboot ends it, as it does for the pins of a job. */
  onlyInBoot: z.string().max(64).optional(),
  /** Set if its holder claims the pin from the kernel itself, as a script's library does. It becomes an input when the reservation ends. */
  isLent: z.literal(true).optional(),
  /** The last value written with `keep`; null if there was none since the grant or the last emergency stop. */
  desired: gpioValueSchema.nullable(),
  /** There has been an emergency stop since the request. Unless a value was kept after it, the pin is set up in its safe state. */
  stopped: z.literal(true).optional(),
  /**
   * When the kept value, or the last deferred value that the owner processed, was written. Older deferred values are ignored.
   */
  desiredAt: timestampSchema.optional(),
  /** SHA-256 of user and idempotency key, hexadecimal. A repeated request finds its grant by it. */
  requestKey: z.string().max(64).nullable(),
});
export type ReservationRecord = z.infer<typeof reservationRecordSchema>;

/**
 * A deferred write for a pin whose owner is offline, stored as `gpio-desired/<reservation id>` in the mesh document. The user
 * signs it, because any member can write there. The owner deletes it after processing it.
 */
export const desiredRecordSchema = z.object({
  id: reservationIdSchema,
  node: nodeIdSchema,
  token: fencingTokenSchema,
  value: gpioValueSchema,
  writtenAt: timestampSchema,
  /** Not applied after this. */
  applyBefore: timestampSchema,
  /** Signed by the user: see `UserEvidence`. */
  signature: z.string().max(8_192),
});
export type DesiredRecord = z.infer<typeof desiredRecordSchema>;

/** A reservation as the API returns it. */
export const gpioViewSchema = z.object({
  ...reservationRecordSchema.omit({ credentialId: true, requestKey: true }).shape,
  /** The id of the node that has the pin. */
  node: nodeIdSchema,
  /** That node's name. */
  nodeName: z.string(),
  /** BCM number of a pin; null for a device on a bus, and for an expander's pin. */
  gpio: z.int().nullable(),
  /** Position in the queue, from 1; null once granted. */
  position: z.int().nullable(),
  /** The lease's remaining time when the owner answered; null if it has no end, or is unknown. */
  remainingMs: z.number().nullable(),
  /** The pin's state, as its node last reported it. */
  observed: remoteValueSchema(observedSchema),
  /** A deferred write that the owner has not processed yet. */
  pending: desiredRecordSchema.omit({ signature: true, id: true, node: true }).nullable(),
});
export type GpioView = z.infer<typeof gpioViewSchema>;

/** A change of a pin's state, as streamed to clients. */
export const gpioChangeSchema = z.object({
  type: z.literal("gpio.state.changed"),
  node: nodeIdSchema,
  /** Null for a pin that nobody holds. */
  reservation: reservationIdSchema.nullable(),
  namespace: z.string().nullable(),
  name: z.string().nullable(),
  /** Only if a Kubernetes cluster holds the pin. */
  cluster: z.string().optional(),
  /** The BCM number. An expander's pin has a number above a million, and `resource`. */
  gpio: z.int(),
  /** Only for an expander's pin, such as `mcp23017@1-20:3`. */
  resource: z.string().optional(),
  /** Only when an expander has failed, so that the pin's level is unknown. The cause is then `safe`. */
  fault: z.string().optional(),
  /**
   * `edge`: the kernel saw an edge; `write`: a holder wrote a value; `safe`: the lease ended, or there was an emergency stop.
   */
  cause: z.enum(["edge", "write", "safe"]),
  level: levelSchema.nullable(),
  dutyCycle: z.number().nullable(),
  /** When the owner learned of it, by its wall clock. */
  timestamp: timestampSchema,
  /** When the kernel saw the edge, in ns of the owner's monotonic clock, as decimal digits. Null for other causes. */
  kernelTimestampNs: z.string().regex(/^\d+$/).nullable(),
});
export type GpioChange = z.infer<typeof gpioChangeSchema>;
