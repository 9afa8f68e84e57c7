import {
  dnsLabelSchema,
  namespaceSchema,
  nodeIdSchema,
  remoteValueSchema,
  timestampSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import {
  gpioModeSchema,
  gpioResourceTextSchema,
  gpioValueSchema,
  levelSchema,
  observedSchema,
} from "./pin.ts";

/** What its owner makes of a pin when its lease ends. `hold`: nothing, it stays as it was. */
export const onExpireSchema = z.enum(["low", "high", "input", "hold"]);
export type OnExpire = z.infer<typeof onExpireSchema>;

/**
 * Fencing token `<bootEpoch>.<seq>`: each grant of an owner has a higher one. It is no secret; a writer shows
 * it, and only that of the grant that stands is good.
 * Source of the idea: M. Kleppmann, "How to do distributed locking".
 */
export const fencingTokenSchema = z
  .string()
  .regex(/^(0|[1-9]\d{0,14})\.(0|[1-9]\d{0,14})$/, "must be a fencing token such as 3.17")
  .describe("Fencing token of the reservation");
export type FencingToken = z.infer<typeof fencingTokenSchema>;

/** `<first 8 hex digits of the SHA-256 of the owner's node id>-<ULID>`: any peer finds the owner by it. */
export const reservationIdSchema = z
  .string()
  .regex(/^[0-9a-f]{8}-[0-7][0-9A-HJKMNP-TV-Z]{25}$/, "must be the id of a reservation");
export type ReservationId = z.infer<typeof reservationIdSchema>;

export const reservationNameSchema = dnsLabelSchema;

/** Time that a lease can be asked for: shorter ones could not be renewed in time over a slow network. */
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

/** Body of `POST /api/v1/gpio`: a claim on one pin or device of one node. */
export const reservationRequestSchema = z.strictObject({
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

export const holderSchema = z.object({
  userName: z.string().max(64),
  /** Null for a user who is known only to an OpenID provider. */
  userId: z.string().max(64).nullable(),
});
export type Holder = z.infer<typeof holderSchema>;

/**
 * What an owner granted or keeps in line: key `gpio-reservations/<id>` of its own document. One that has ended is
 * not there any more.
 */
export const reservationRecordSchema = z.object({
  id: reservationIdSchema,
  /** Canonical: `GPIO18`, `i2c-1:0x48`, `spi-0.0`. */
  resource: z.string().max(16),
  ...terms,
  keep: z.boolean(),
  holder: holderSchema,
  state: z.enum(["granted", "waiting"]),
  /** Null while it waits. */
  token: fencingTokenSchema.nullable(),
  /** When it was asked for; the order in line among equals is that of `id`. */
  requestedAt: timestampSchema,
  grantedAt: timestampSchema.nullable(),
  /** Of one that waits: when it gives up. */
  waitsUntil: timestampSchema.nullable(),
  /** When the term as granted ends; renewals go to the owner alone and are not written here. */
  expiresAt: timestampSchema.nullable(),
  /**
   * The same end, of its wait or of its term as granted, by the owner's monotonic clock in ms: good until that machine
   * is started anew, however its wall clock is set meanwhile. None for what has no end.
   */
  uptimeEnd: z.object({ bootId: z.string().max(64), endsAtMs: z.number().nonnegative() }).optional(),
  /** What was last written with `keep`; null: nothing yet, or nothing since an emergency stop. */
  desired: gpioValueSchema.nullable(),
  /** An emergency stop has come since it was granted: with nothing kept since then, a restart leaves it safe. */
  stopped: z.literal(true).optional(),
  /**
   * When the value was written that is kept, or was looked at last of those that were left while the owner was away: no
   * value that was left before counts any more.
   */
  desiredAt: timestampSchema.optional(),
  /** Finds the grant again when a request is repeated: SHA-256 of user and key, hexadecimal. */
  requestKey: z.string().max(64).nullable(),
});
export type ReservationRecord = z.infer<typeof reservationRecordSchema>;

/**
 * A value for a pin whose owner was away: key `gpio-desired/<reservation id>` of the mesh document. Signed by who
 * wrote it, since any member could write it; taken out by the owner once it has looked at it.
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

/** A reservation as any peer shows it. */
export const gpioViewSchema = z.object({
  ...reservationRecordSchema.omit({ requestKey: true }).shape,
  node: nodeIdSchema,
  nodeName: z.string(),
  /** BCM number of a pin; null for a device on a bus. */
  gpio: z.int().nullable(),
  /** Place in line from 1; null when it holds. */
  position: z.int().nullable(),
  /** What is left of the lease, by the owner's clock when it answered; null: until released, or not known here. */
  remainingMs: z.number().nullable(),
  observed: remoteValueSchema(observedSchema),
  /** Written while the owner was away and not yet looked at by it. */
  pending: desiredRecordSchema.omit({ signature: true, id: true, node: true }).nullable(),
});
export type GpioView = z.infer<typeof gpioViewSchema>;

/** A change at a pin, as a stream tells it. */
export const gpioChangeSchema = z.object({
  type: z.literal("gpio.state.changed"),
  node: nodeIdSchema,
  /** Null for a pin that nobody holds. */
  reservation: reservationIdSchema.nullable(),
  namespace: z.string().nullable(),
  name: z.string().nullable(),
  gpio: z.int(),
  /** `edge`: the kernel saw it; `write`: somebody drove it; `safe`: its lease ended, or it was stopped. */
  cause: z.enum(["edge", "write", "safe"]),
  level: levelSchema.nullable(),
  dutyCycle: z.number().nullable(),
  /** By the owner's wall clock, when it heard of it. */
  timestamp: timestampSchema,
  /** When the kernel saw the edge: ns of the owner's monotonic clock, as decimal digits; null for what is no edge. */
  kernelTimestampNs: z.string().regex(/^\d+$/).nullable(),
});
export type GpioChange = z.infer<typeof gpioChangeSchema>;
