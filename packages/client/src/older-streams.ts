// Nodes up to release 0.3.0 have no server-sent events. This file reads their WebSockets instead, which cannot be resumed or slowed.
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { CoreClient } from "./core-client.ts";
import type { EventStream, EventStreamOptions } from "./event-stream.ts";
import type { StreamDefinition } from "./procedure-stream.ts";
import type { Message, Received } from "./stream-messages.ts";
import type { LinkStatus } from "./stream-status.ts";

export interface SocketClient extends Pick<CoreClient, "follow"> {
  readonly events: { stream(options: EventStreamOptions): EventStream };
}

interface Request {
  /** Undefined for the stream of events. */
  readonly definition: StreamDefinition<z.ZodObject, unknown> | undefined;
  readonly query: Readonly<Record<string, unknown>>;
  readonly isResuming: boolean;
  readonly signal: AbortSignal | undefined;
}

/** No node can resume from it, so one that has been upgraded reports a gap. */
const POSITION = "none";
/** A loop that falls this many messages behind loses the connection, and is told of a gap. */
const MAX_WAITING = 1_000;

/** Yields the messages of one connection. @throws MeshError why it has ended */
export async function* socketMessages(
  client: SocketClient,
  { definition, isResuming, query, signal }: Request,
): AsyncGenerator<Received, never> {
  const waiting: Received[] = [];
  let failure: MeshError | undefined;
  let wake = (): void => undefined;
  function fail(error: MeshError): void {
    failure ??= error;
    socket.close();
    wake();
  }
  function add(message: Message, id?: string): void {
    if (waiting.push({ message, id }) > MAX_WAITING)
      fail(new MeshError("RESOURCE_EXHAUSTED", "The stream was read too slowly"));
    wake();
  }
  const onGap = () => add({ kind: "gap" });
  const handlers = {
    onInterruption: (interrupted: boolean, reason: string) =>
      add({ kind: "interrupted", interrupted, reason }),
    onStatus(status: LinkStatus<{ readonly state: "live" }>) {
      if (status.state === "live") add({ kind: isResuming ? "gap" : "hello" }, POSITION);
      else if (status.state !== "connecting" && status.error !== null) fail(status.error);
    },
    onGap,
    onEvent: (event: unknown) => add({ kind: "event", event }),
    onChanges(changes: readonly unknown[], coalesced: number) {
      if (coalesced > 0) onGap();
      add({ kind: "changes", changes });
    },
  };
  const socket: { close(): void } =
    definition === undefined
      ? client.events.stream({ ...handlers, filter: query })
      : client.follow(definition, query, handlers);
  const cancel = () => fail(new MeshError("CANCELLED", "The request was cancelled"));
  signal?.addEventListener("abort", cancel);
  if (signal?.aborted === true) cancel();
  try {
    for (;;) {
      const next = waiting.shift();
      if (next !== undefined) yield next;
      else if (failure !== undefined) throw failure;
      else await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    signal?.removeEventListener("abort", cancel);
    socket.close();
  }
}
