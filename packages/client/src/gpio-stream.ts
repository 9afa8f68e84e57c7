import { type GpioChange, type GpioStreamQuery, gpioStreamMessageSchema } from "@pi-controller/pins/contract";
import type { NodeId } from "@pi-controller/schema";
import {
  messageOf,
  ReconnectingSocket,
  type SocketComponents,
  type SocketLink,
} from "./reconnecting-socket.ts";
import type { LinkStatus } from "./stream-status.ts";

interface LiveGpio {
  readonly state: "live";
  /** The node that has the pins. */
  readonly node: NodeId;
}
export type GpioStreamStatus = LinkStatus<LiveGpio>;

export interface GpioStreamHandlers {
  /**
   * A batch of changes, oldest first.
   *
   * @param coalesced how many older ones were dropped because the reader, network or kernel was too slow; the last level of each
   *   pin is among `changes`
   */
  readonly onChanges: (changes: readonly GpioChange[], coalesced: number) => void;
  /**
   * Called when the peer loses (true) or regains (false) contact with the node that has the pins. Changes in between may
   * be missing. `onStatus` reports on the connection to the peer itself.
   */
  readonly onInterruption?: (interrupted: boolean, reason: string) => void;
  /** After each `live`, known levels may be stale: changes while the stream was disconnected are not sent later. */
  readonly onStatus?: (status: GpioStreamStatus) => void;
  /** The connection counts as dead after this much silence. The peer sends something every 15 s. */
  readonly deadAfterMs?: number;
}

export interface GpioStream {
  /** Ends the stream. The only callback after this is `onStatus` with `closed`. */
  close(): void;
  /** Skips the delay before the next attempt. */
  retryNow(): void;
  readonly status: GpioStreamStatus;
}

/** A stream of pin changes that reconnects. It starts with `open`. */
export function gpioStream(
  components: SocketComponents,
  query: GpioStreamQuery,
  options: GpioStreamHandlers & SocketLink,
): ReconnectingSocket<LiveGpio> {
  const { onChanges, onInterruption, ...link } = options;
  const socket = new ReconnectingSocket<LiveGpio>(components, {
    ...link,
    query: () => ({ ...query }),
    onMessage(data) {
      const message = messageOf(data, gpioStreamMessageSchema);
      switch (message?.kind) {
        case "hello":
          return socket.markLive({ state: "live", node: message.node });
        case "changes":
          return onChanges(message.changes, message.coalesced);
        case "interrupted":
          return onInterruption?.(message.interrupted, message.reason);
        case "heartbeat":
        case undefined:
          return undefined;
      }
    },
  });
  return socket;
}
