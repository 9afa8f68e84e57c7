import * as z from "zod";

/** Identifies a node: the libp2p peer id of its peer, or `manual-<uuid>` where no peer runs yet. */
export const nodeIdSchema = z
  .string()
  .regex(/^[A-Za-z0-9-]{8,128}$/, "must be a node id: 8 to 128 letters, digits and hyphens");
export type NodeId = z.infer<typeof nodeIdSchema>;

export const TIME_ZONE_FORM = "must be an IANA time zone such as Europe/Berlin";
/** Checks only the form of the name, because looking it up loads the data of all zones. */
export const timeZoneSchema = z
  .string()
  .max(64)
  .regex(/^[A-Za-z][\w+/-]*$/, TIME_ZONE_FORM);

/** An RFC 3339 timestamp in UTC. */
export const timestampSchema = z.iso.datetime();

/** Links everything that one request caused, on all peers. */
export const correlationIdSchema = z
  .string()
  .regex(/^[A-Za-z0-9._-]{1,64}$/, "must be 1 to 64 letters, digits, dots, hyphens and underscores");

/** A ULID, which sorts by creation time. */
export const ulidSchema = z.string().regex(/^[0-7][0-9A-HJKMNP-TV-Z]{25}$/, "must be a ULID");

/** A multiaddr as text. Only the syntax is checked. */
export const multiaddrTextSchema = z
  .string()
  .max(512)
  .regex(/^\/[a-z0-9]+\/.+/, "must be a multiaddr such as /ip4/192.168.1.20/tcp/4101");

const LABEL_KEY = /^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/;
const LABEL_VALUE = /^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$/;
export const MAX_LABELS = 64;

const labelKeySchema = z
  .string()
  .regex(LABEL_KEY, "must be a Kubernetes label key such as role or example.com/role");

/** Labels in Kubernetes syntax, so that they can be copied to a Kubernetes node. */
export const labelsSchema = z
  .record(
    labelKeySchema,
    z
      .string()
      .regex(
        LABEL_VALUE,
        "must be a Kubernetes label value: at most 63 letters, digits, hyphens, underscores and dots",
      ),
  )
  .refine((labels) => Object.keys(labels).length <= MAX_LABELS, `must have at most ${MAX_LABELS} labels`);
export type Labels = z.infer<typeof labelsSchema>;

/** Line breaks, control characters, and bidirectional overrides (UAX #9). */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\u202a-\u202e\u2066-\u2069]/u;

/** A free-form name for people. It can use any script, capitals and spaces. */
export const displayNameSchema = z
  .string()
  .trim()
  .normalize("NFC")
  .min(1, "must not be empty")
  .max(64, "must have at most 64 characters")
  .refine((text) => !UNPRINTABLE.test(text), "must be one line of text without control characters");

/** Labels as entered, with free-form values. A node's view also has them in Kubernetes syntax. */
export const typedLabelsSchema = z
  .record(labelKeySchema, z.union([z.literal(""), displayNameSchema]))
  .refine((labels) => Object.keys(labels).length <= MAX_LABELS, `must have at most ${MAX_LABELS} labels`);

/** A name in the form of a host name (RFC 1123 label). */
export const dnsLabelSchema = z
  .string()
  .regex(
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
    "must be 1 to 63 lower-case letters, digits and hyphens, without a hyphen at the start or end",
  );

export const nodeNameSchema = dnsLabelSchema;

export const sha256Schema = z
  .string()
  .regex(/^[0-9a-f]{64}$/, "must be a SHA-256 hash: 64 hexadecimal digits");

/**
 * A positive integer with a single error message.
 *
 * @param unit follows "whole number" in the message, such as ` of days`
 */
export function countSchema(most: number, unit = ""): z.ZodInt {
  const message = `must be a whole number${unit} from 1 to ${most}`;
  return z.int(message).min(1, message).max(most, message);
}

export const idempotencyKeySchema = z
  .string()
  .regex(/^[A-Za-z0-9._-]{8,64}$/, "must be 8 to 64 letters, digits, dots, hyphens and underscores");

/** A client's random id, and how often it has moved to another node. */
export const clientEpochSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9_-]{8,64}\.\d{1,15}$/,
    "must be an id of 8 to 64 letters and digits, a dot and a number",
  );
