// Lets a client of the event stream resume with one opaque position, also at another node.
import type { Clock } from "@pi-controller/runtime";
import { eventStreamQuerySchema, type PinEventStreamMessage, parseInput } from "@pi-controller/schema";
import { eventFilter } from "@pi-controller/telemetry";
import { asksForPins, type EventReader, lastBefore } from "./event-streams.ts";
import { type Outlet, withSend } from "./stream-socket.ts";
import type { OneWaySource } from "./stream-sockets.ts";

interface Components {
  readonly events: EventReader;
  readonly clock: Pick<Clock, "now">;
}

/** The log, the sequence number in it, and the time up to which events were sent, in ms since 1970. */
const POSITION = /^(.+):(\d{1,15}):(\d{1,15})$/;

/** Adds positions and gaps to the source of events. */
export function withPositions(source: OneWaySource, components: Components): OneWaySource {
  const filterSchema = eventStreamQuerySchema.omit({ after: true, log: true });
  return {
    ...source,
    open(outlet, { caller, position, query }) {
      const filter = parseInput(filterSchema, query, "query");
      const start = startAt(position, filter.since, components.events);
      // Of the changes that pins had meanwhile, only the last is sent.
      const hasGap = start !== undefined && (start.hasGap || asksForPins(eventFilter(filter)));
      const positioned = positioning(outlet, components, start && { ...start, hasGap });
      return source.open(positioned, { caller, query: { ...filter, after: start?.after } });
    },
  };
}

interface Start {
  readonly after: number;
  readonly hasGap: boolean;
}

/**
 * Each node logs events in its own order, and has some that no other has. So a position in another log is found by its time, and
 * counts as a gap.
 */
function startAt(
  position: string | undefined,
  since: string | undefined,
  events: EventReader,
): Start | undefined {
  const [, log, sequence, timeMs] = POSITION.exec(position ?? "") ?? [];
  if (log === events.logId) return { after: Number(sequence), hasGap: false };
  if (since !== undefined)
    return { after: lastBefore(Date.parse(since), events), hasGap: position !== undefined };
  if (position === undefined) return undefined;
  return {
    after: log === undefined ? events.latestSequence : lastBefore(Number(timeMs) + 1, events),
    hasGap: true,
  };
}

function positioning(outlet: Outlet, { clock, events }: Components, start: Start | undefined): Outlet {
  const at = (sequence: number, timeMs = clock.now()) =>
    `${events.logId}:${sequence}:${Math.floor(Math.min(timeMs, clock.now()))}`;
  return withSend(outlet, (message: PinEventStreamMessage) => {
    if (message.kind === "hello") {
      const gap = message.gap || start?.hasGap === true;
      // The events that a resuming client has missed come after the hello.
      outlet.send({ ...message, gap }, start === undefined ? at(message.sequence) : undefined);
      if (gap) outlet.sendGap?.();
    } else if (message.kind === "event") {
      outlet.send(message, at(message.sequence, Date.parse(message.event.timestamp)));
    } else {
      outlet.send(message, message.kind === "heartbeat" ? at(message.sequence) : undefined);
      if (message.kind === "dropped") outlet.sendGap?.();
    }
  });
}
