import type { EventStreamMessage, MeshError, NodeId } from "@pi-controller/schema";

/** A position in the event log. Pass it as `after` to resume from there. */
export interface StreamPosition {
  /** Names the log that `sequence` counts in: each peer has its own. */
  readonly log: string;
  readonly sequence: number;
}

/** The state of the connection to the peer. @typeParam Live the state once the peer has answered */
export type LinkStatus<Live> =
  /** @see EventStream.retryNow */
  | { readonly state: "connecting"; readonly attempt: number }
  | Live
  /** The link is lost, `error` says why; the next attempt is made after `retryInMs`. */
  | { readonly state: "waiting"; readonly retryInMs: number; readonly error: MeshError }
  /** Final: `close` was called, or the peer refused the stream with `error`. */
  | { readonly state: "closed"; readonly error: MeshError | null };

export interface LiveEvents {
  readonly state: "live";
  readonly node: NodeId;
  readonly log: string;
}
export type StreamStatus = LinkStatus<LiveEvents>;

/** Events were missed. A client that needs all of them should reload with `events.list`. */
export interface StreamGap {
  /**
   * `expired`: the peer no longer has what came after the last position.
   * `other-log`: another peer answers, or the peer has lost its log; the stream continues with the recent events that it has.
   * `dropped`: this client read too slowly.
   */
  readonly reason: "expired" | "other-log" | "dropped";
  /** Upper bound of the missed events; null if unknown. */
  readonly count: number | null;
  /** Set if they were changes of this node's pins. Those cannot be reloaded, but each pin's last state follows. */
  readonly node?: NodeId;
}

/** The effect of one message on a stream. */
interface StreamStep {
  readonly position: StreamPosition | undefined;
  readonly gap?: StreamGap;
  /** True when the message carries an event that the client has not seen. */
  readonly fresh: boolean;
}

/** Computes the next position, and what to report, from the current position and one message. */
export function stepOf(position: StreamPosition | undefined, message: EventStreamMessage): StreamStep {
  switch (message.kind) {
    case "hello":
      return stepOfHello(position, message);
    case "dropped": {
      const { count, node } = message;
      return {
        position,
        gap: { reason: "dropped", count, ...(node !== undefined && { node }) },
        fresh: false,
      };
    }
    case "heartbeat":
    case "event": {
      if (message.kind === "event" && message.transient === true) return { position, fresh: true };
      if (position === undefined || message.sequence <= position.sequence) return { position, fresh: false };
      const moved = { log: position.log, sequence: message.sequence };
      return { position: moved, fresh: message.kind === "event" };
    }
    default:
      return { position, fresh: false };
  }
}

function stepOfHello(
  position: StreamPosition | undefined,
  hello: Extract<EventStreamMessage, { kind: "hello" }>,
): StreamStep {
  const newest = { log: hello.log, sequence: hello.sequence };
  if (position === undefined) return { position: newest, fresh: false };
  if (position.log !== hello.log) {
    return { position: newest, gap: { reason: "other-log", count: null }, fresh: false };
  }
  if (!hello.gap) return { position, fresh: false };
  // Never ahead of the log, or its next events would be skipped as duplicates.
  const sequence = Math.min(position.sequence, hello.sequence);
  return { position: { log: hello.log, sequence }, gap: { reason: "expired", count: null }, fresh: false };
}
