import type { SelfReportSigner } from "@pi-controller/mesh";
import { type EventTypes, eventSchema, type MeshEvent, type NodeId, parseJson } from "@pi-controller/schema";
import * as z from "zod";

export const MAX_EVENTS = 200;
/** No genuine event comes close to this size. */
const MAX_EVENT_BYTES = 8 * 1024;
/** Well below the size limit of a gossip message. */
const MAX_BATCH_BYTES = 64 * 1024;

/** Events are validated one by one, so that an invalid one does not discard the whole batch. */
const messageSchema = z.object({ version: z.literal(1), events: z.array(z.unknown()).max(MAX_EVENTS) });

const encoder = new TextEncoder();

/** Twelve hexadecimal digits that grow with each start of a node, and eight random ones. */
export const runSchema = z.string().regex(/^[0-9a-f]{20}$/);

/**
 * An event's place among those of its source, which has signed it so that any member can pass the event on. Numbers continue
 * across restarts. A node that has lost the end of its log uses some again, but in another run.
 */
export const stampSchema = z.object({
  run: runSchema,
  number: z
    .int()
    .min(1)
    .max(2 ** 48),
  signature: z.base64url().length(86),
});
export type Stamp = z.infer<typeof stampSchema>;

/** An event without a stamp, such as a local one, is never passed on. */
export interface SentEvent {
  readonly event: MeshEvent;
  readonly stamp?: Stamp | undefined;
}

export interface StampedEvent extends SentEvent {
  readonly stamp: Stamp;
}

const sentEventSchema = eventSchema.extend({ stamp: stampSchema.optional() });

/** Reads an event in its wire format. @returns undefined if it is malformed */
export function readEvent(item: unknown): SentEvent | undefined {
  const parsed = sentEventSchema.safeParse(item);
  if (!parsed.success) return undefined;
  const { stamp, ...event } = parsed.data;
  return { event, stamp };
}

/** Signs one of this node's events. */
export function stampEvent(signer: SelfReportSigner, event: MeshEvent, run: string, number: number): Stamp {
  const signature = Buffer.from(signer.sign(signedBytes(event, run, number))).toString("base64url");
  return { run, number, signature };
}

/** Whether the event's source made this stamp for it. */
export function isGenuine(
  signer: SelfReportSigner,
  event: MeshEvent,
  { number, run, signature }: Stamp,
): boolean {
  return signer.verify(event.source, signedBytes(event, run, number), Buffer.from(signature, "base64url"));
}

function signedBytes(event: MeshEvent, run: string, number: number): Uint8Array {
  const { correlationId, data, id, node, source, timestamp, type } = event;
  const fields = [run, number, id, type, timestamp, source, node, correlationId, data];
  return encoder.encode(`pi-controller event 1\n${JSON.stringify(fields)}`);
}

/** Messages for the topic `events`, as few as the limits allow, in the order given. */
export function encodeEvents(
  events: readonly (MeshEvent & { readonly stamp?: Stamp | undefined })[],
): Uint8Array[] {
  const batches: string[][] = [];
  let bytes = 0;
  for (const event of events) {
    const text = JSON.stringify(event);
    const size = encoder.encode(text).byteLength;
    const batch = batches.at(-1);
    if (batch === undefined || batch.length === MAX_EVENTS || bytes + size > MAX_BATCH_BYTES) {
      batches.push([text]);
      bytes = size;
    } else {
      batch.push(text);
      bytes += size;
    }
  }
  return batches.map((batch) => encoder.encode(`{"version":1,"events":[${batch.join(",")}]}`));
}

export interface ReceivedEvents {
  /** Their stamps are not verified, because gossip has proven the author. */
  readonly events: readonly SentEvent[];
  /** The reason for each rejected event, for the log. */
  readonly refused: readonly string[];
}

/**
 * Reads a message of the topic `events`.
 *
 * @param from the sender, proven by a signature. A peer may only send its own events
 */
export function decodeEvents(payload: Uint8Array, from: NodeId, types: EventTypes): ReceivedEvents {
  const json =
    payload.byteLength > 2 * MAX_BATCH_BYTES ? undefined : parseJson(new TextDecoder().decode(payload));
  const message = messageSchema.safeParse(json);
  if (!message.success) return { events: [], refused: ["the message is malformed"] };
  const refused: string[] = [];
  const events = message.data.events.flatMap((item) => {
    const sent = readEvent(item);
    let reason: string | undefined = "an event does not match the schema";
    if (sent?.event.source === from) reason = refusal(sent.event, types);
    else if (sent !== undefined) reason = "an event's source is not the peer that sent it";
    if (sent !== undefined && reason === undefined) return [sent];
    refused.push(reason ?? "");
    return [];
  });
  return { events, refused };
}

/** Why another node's event must not be logged, if there is a reason. */
export function refusal(event: MeshEvent, types: EventTypes): string | undefined {
  if (JSON.stringify(event).length > MAX_EVENT_BYTES) return "an event is too large";
  const definition = types.get(event.type);
  // An unknown type comes from a newer peer.
  if (definition === undefined) return undefined;
  const { isLocal, data } = definition;
  if (isLocal) return `events of type ${event.type} are local and must not be broadcast`;
  return data.safeParse(event.data).success
    ? undefined
    : `an event's data does not match the schema of ${event.type}`;
}
