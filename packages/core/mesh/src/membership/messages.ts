import { RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeId, nodeIdSchema, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { decodeJson, encodeJson } from "../json-payload.ts";
import type { SelfReport } from "./local-member.ts";
import { type MemberUpdate, VERSION_LIMIT } from "./member.ts";
import { VIEW_BUCKETS } from "./view-digest.ts";

/** Far larger than a probe with the maximum number of updates. */
const MAX_MESSAGE_BYTES = 64 * 1024;
/** Fits a view of the largest mesh. */
export const MAX_VIEW_BYTES = 2 * 1024 * 1024;
const MAX_UPDATES = 64;
const MAX_VIEW_UPDATES = 5_000;
const MAX_SILENCE_MS = 365 * 24 * 3_600_000;
export const MAX_HELPER_TIMEOUT_MS = 10_000;

/** 64 bytes in base64url. */
const SIGNATURE = /^[A-Za-z0-9_-]{86}$/;

const versionNumber = z.int().nonnegative().lt(VERSION_LIMIT);
const version = {
  bootEpoch: versionNumber,
  incarnation: versionNumber,
  signature: z.string().regex(SIGNATURE, "must be a 64-byte signature in base64url"),
};

const updateSchema = z.object({
  id: nodeIdSchema,
  state: z.enum(["alive", "suspect", "dead", "left"]),
  ...version,
  by: nodeIdSchema.optional(),
  silentForMs: z.number().nonnegative().max(MAX_SILENCE_MS).optional(),
  busy: z.boolean().optional(),
});

const reportSchema = z.object({ state: z.enum(["alive", "left"]), ...version });

/** A probe or its response: the sender's own report, and piggybacked updates. */
const probeSchema = z.object({
  report: reportSchema,
  updates: z.array(updateSchema).max(MAX_UPDATES),
  busy: z.boolean().optional(),
  watch: z.boolean().optional(),
});

const digestSchema = z.string().regex(/^[0-9a-f]{16}$/, "must be 16 hexadecimal digits");

/** Asks whether two peers have the same view of all other members. */
export const compareSchema = z.object({ report: reportSchema, digest: digestSchema });

/** `buckets` has one digest per bucket if the views differ, and is null if they match. */
export const compareAnswerSchema = z.object({
  report: reportSchema,
  buckets: z.array(digestSchema).length(VIEW_BUCKETS).nullable(),
});

/** The sender's view of the members in the buckets that differ. */
export const viewSchema = z.object({
  report: reportSchema,
  updates: z.array(updateSchema).max(MAX_VIEW_UPDATES),
});

/** A view, plus the buckets that the response should cover. */
export const syncSchema = viewSchema.extend({
  buckets: z.array(z.int().nonnegative().lt(VIEW_BUCKETS)).max(VIEW_BUCKETS),
});

/** A gossip message. */
export const newsSchema = z.object({ updates: z.array(updateSchema).min(1).max(MAX_UPDATES) });

/** Asks a helper for an indirect probe. */
export const helpRequestSchema = z.object({
  target: nodeIdSchema,
  /** After this time, the helper gives up and reports no response. */
  timeoutMs: z.number().positive().max(MAX_HELPER_TIMEOUT_MS),
});

/** The target's report; null if it did not answer the helper. */
export const helpAnswerSchema = z.object({ report: reportSchema.nullable() });

/**
 * Decodes a message from another peer.
 *
 * @throws MeshError INVALID_ARGUMENT if it is too large, is not JSON or fails the schema
 */
export function decode<Schema extends z.ZodType>(
  schema: Schema,
  payload: Uint8Array,
  maximumBytes = MAX_MESSAGE_BYTES,
): z.infer<Schema> {
  if (payload.byteLength > maximumBytes) {
    throw new MeshError(
      "INVALID_ARGUMENT",
      `A membership message of ${payload.byteLength} bytes is too large`,
    );
  }
  const message = decodeJson(payload);
  if (message === undefined) {
    throw new MeshError("INVALID_ARGUMENT", "A membership message is not valid UTF-8 JSON");
  }
  return parseInput(schema, message, "membership message");
}

export interface ProbeMessage {
  readonly report: SelfReport;
  readonly updates: readonly MemberUpdate[];
  /** The sender may stall for seconds, and asks for a longer timeout. */
  readonly busy?: boolean | undefined;
  /** The sender is not connected to its predecessor on the ring, and asks to be probed regularly. */
  readonly watch?: boolean | undefined;
}

/** Number of peers whose last message is cached; more than a peer has connections. */
const MAX_KEPT = 256;
/** Larger than any message without updates. */
const MAX_KEPT_BYTES = 512;

/**
 * Encodes and decodes probes and their responses. Nearly all of them are identical, so the
 * last message without updates is cached for this peer and for each other one.
 */
export class ProbeCodec {
  #own: { readonly message: ProbeMessage; readonly bytes: Uint8Array } | undefined;
  readonly #last = new RecentMap<NodeId, { readonly bytes: Uint8Array; readonly message: ProbeMessage }>(
    MAX_KEPT,
  );

  /** @returns shared bytes, which must not be modified */
  encode(message: ProbeMessage): Uint8Array {
    if (message.updates.length > 0 || message.watch === true) return encodeJson(message);
    if (this.#own?.message.report !== message.report || this.#own.message.busy !== message.busy) {
      this.#own = { message, bytes: encodeJson(message) };
    }
    return this.#own.bytes;
  }

  /** @throws MeshError INVALID_ARGUMENT as `decode` */
  decode(from: NodeId, payload: Uint8Array): ProbeMessage {
    const last = this.#last.get(from);
    if (last !== undefined && Buffer.compare(last.bytes, payload) === 0) return last.message;
    const message = decode(probeSchema, payload);
    if (message.updates.length === 0 && payload.byteLength <= MAX_KEPT_BYTES) {
      // Copied, because the payload may be a view into a much larger buffer.
      this.#last.set(from, { bytes: new Uint8Array(payload), message });
    }
    return message;
  }
}
