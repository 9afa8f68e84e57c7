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

/** Messages for the topic `events`, as few as the limits allow, in the order given. */
export function encodeEvents(events: readonly MeshEvent[]): Uint8Array[] {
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
  readonly events: readonly MeshEvent[];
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
    const parsed = eventSchema.safeParse(item);
    const reason = parsed.success ? refusal(parsed.data, from, types) : "an event does not match the schema";
    if (parsed.success && reason === undefined) return [parsed.data];
    refused.push(reason ?? "");
    return [];
  });
  return { events, refused };
}

function refusal(event: MeshEvent, from: NodeId, types: EventTypes): string | undefined {
  if (event.source !== from) return "an event's source is not the peer that sent it";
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
