// Follows a stream as an async iterable. It reads server-sent events, so a slow loop slows the peer down instead of filling memory.
import { EVENT_STREAM } from "@pi-controller/procedures/route";
import { backoffMs } from "@pi-controller/runtime/backoff";
import { MeshError } from "@pi-controller/schema";
import { EventReplay } from "./event-replay.ts";
import { isPermanent } from "./problem.ts";
import type { ProcedureClient } from "./procedure-client.ts";
import { type Message, messagesOf, type Received } from "./stream-messages.ts";
import { hostRandom } from "./time.ts";

export interface WatchOptions {
  /** The loop fails with CANCELLED when this aborts. */
  readonly signal?: AbortSignal;
  /** Resumes from a position that `onPosition` was given, such as in the program's last run. */
  readonly position?: string | undefined;
  /** Called when the loop has handled everything up to a position, and first when the stream has begun. */
  readonly onPosition?: (position: string) => void;
  /** Something may have been missed. The stream goes on. */
  readonly onGap?: () => void;
  /** The peer, or a node that the changes come from, is out of reach (true), or answers again (false). */
  readonly onInterruption?: (isInterrupted: boolean, reason: string) => void;
}

export interface WatchedRoute {
  readonly name: string;
  readonly path: string;
}

interface WatchRequest {
  readonly route: WatchedRoute;
  readonly query: Readonly<Record<string, unknown>>;
}

/** The peer sends something every 15 s. */
const DEAD_AFTER_MS = 40_000;
const RETRY = { initialMs: 500, maximumMs: 15_000 };

/**
 * Yields a stream's changes or events without end. It reconnects after an outage, and resumes where it was.
 *
 * @throws MeshError any error of the first request; later, one that a retry cannot cure, such as UNAUTHENTICATED; CANCELLED
 */
export async function* watch(
  client: ProcedureClient,
  request: WatchRequest,
  options: WatchOptions = {},
): AsyncGenerator<unknown, never> {
  const { onInterruption, onPosition, signal } = options;
  let { position } = options;
  let hasConnected = false;
  let failures = 0;
  const replay = new EventReplay();
  for (;;) {
    try {
      const resumption = {
        lastEventId: position,
        ...(replay.since !== undefined && { since: replay.since }),
      };
      for await (const { id, message } of await connect(client, request, resumption, signal)) {
        // A response alone proves nothing: it may be the page of a proxy.
        hasConnected = true;
        if (failures > 0) onInterruption?.(false, "");
        failures = 0;
        if (!replay.isRepeat(message)) yield* itemsOf(message, options);
        if (id === undefined) continue;
        position = id;
        onPosition?.(id);
      }
      throw new MeshError("UNAVAILABLE", "The peer has ended the stream");
    } catch (error) {
      const isOutage = error instanceof MeshError && error.code !== "CANCELLED" && !isPermanent(error.code);
      if (!hasConnected || !isOutage) throw error;
      if (failures === 0) onInterruption?.(true, error.message);
      await pause(backoffMs(++failures, RETRY), signal);
    }
  }
}

async function connect(
  client: ProcedureClient,
  { query, route: { name, path } }: WatchRequest,
  resumption: WatchRequest["query"],
  signal: AbortSignal | undefined,
): Promise<AsyncIterable<Received>> {
  const download = { name, http: { method: "GET", path }, mediaType: EVENT_STREAM } as const;
  const options = { timeoutMs: DEAD_AFTER_MS, ...(signal && { signal }) };
  const { content } = await client.download(download, { ...query, ...resumption }, options);
  return messagesOf(content);
}

/** Reports a message that has no items to the callbacks. @throws MeshError with which the peer ends the stream */
function itemsOf(message: Message, { onGap, onInterruption }: WatchOptions): readonly unknown[] {
  if (message.kind === "changes") return message.changes;
  if (message.kind === "event") return [message.event];
  if (message.kind === "error") throw new MeshError(message.code, message.detail, { reason: message.reason });
  if (message.kind === "gap") onGap?.();
  if (message.kind === "interrupted") onInterruption?.(message.interrupted, message.reason);
  return [];
}

/** Waits for a random half to all of the time, so that many clients do not reconnect together. Ends early when `signal` aborts. */
function pause(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted === true ? 0 : delayMs * (0.5 + hostRandom.next() / 2));
    signal?.addEventListener("abort", end);
  });
}
