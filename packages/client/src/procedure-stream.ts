import type { Batch, Poll } from "@pi-controller/procedures/contract";
import type { Route } from "@pi-controller/procedures/route";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { parseAnswer } from "./open-answers.ts";
import {
  messageOf,
  ReconnectingSocket,
  type SocketComponents,
  type SocketLink,
} from "./reconnecting-socket.ts";
import type { LinkStatus } from "./stream-status.ts";

/** A streaming procedure. */
export type StreamDefinition<Input extends z.ZodObject, Change> = Route<Input, z.ZodType<Batch<Change>>>;

/** A stream's input, without the fields that the peer uses for polling. */
export type StreamQuery<Input extends z.ZodObject> = Omit<z.input<Input>, keyof Poll>;

interface LiveStream {
  readonly state: "live";
  /** The node that the changes come from. */
  readonly node: NodeId;
}
export type ProcedureStreamStatus = LinkStatus<LiveStream>;

export interface ProcedureStreamHandlers<Change> {
  /**
   * A batch of changes, oldest first.
   *
   * @param coalesced how many older ones were dropped because the reader or the network was too slow
   */
  readonly onChanges: (changes: readonly Change[], coalesced: number) => void;
  /**
   * Called when the peer fails to get the changes (true), and when it succeeds again (false). `onStatus` reports on the
   * connection to the peer itself.
   */
  readonly onInterruption?: (interrupted: boolean, reason: string) => void;
  /** Changes while the stream was disconnected are not sent later. */
  readonly onStatus?: (status: ProcedureStreamStatus) => void;
  /** The connection counts as dead after this much silence. The peer sends something every 15 s. */
  readonly deadAfterMs?: number;
}

export interface ProcedureStream {
  /** Ends the stream. The only callback after this is `onStatus` with `closed`. */
  close(): void;
  /** Skips the delay before the next attempt. */
  retryNow(): void;
  readonly status: ProcedureStreamStatus;
}

/** Kinds that a newer peer adds are ignored. */
type StreamMessage<Change> =
  | { readonly kind: "hello"; readonly node: NodeId }
  | ({ readonly kind: "changes" } & Omit<Batch<Change>, "cursor">)
  | { readonly kind: "interrupted"; readonly interrupted: boolean; readonly reason: string };

/** A reconnecting stream of a procedure's changes. It starts with `open`. */
export function procedureStream<Input extends z.ZodObject, Change>(
  components: SocketComponents,
  {
    definition,
    query,
  }: { readonly definition: StreamDefinition<Input, Change>; readonly query: StreamQuery<Input> },
  options: ProcedureStreamHandlers<Change> & SocketLink,
): ReconnectingSocket<LiveStream> {
  const { onChanges, onInterruption, ...link } = options;
  const socket = new ReconnectingSocket<LiveStream>(components, {
    ...link,
    query: () => query as Record<string, string | number | undefined>,
    onMessage(data) {
      const message = messageOf<StreamMessage<Change>>(data);
      switch (message?.kind) {
        case "hello":
          return socket.markLive({ state: "live", node: message.node });
        case "changes": {
          // A message is a batch without its cursor, which stays at the peer.
          const { changes, coalesced } = message;
          const { output } = definition;
          const batch =
            output === undefined ? message : parseAnswer(output, { cursor: "", changes, coalesced }).data;
          return batch && onChanges(batch.changes, batch.coalesced);
        }
        case "interrupted":
          return onInterruption?.(message.interrupted, message.reason);
        case undefined:
          return undefined;
      }
    },
  });
  return socket;
}
