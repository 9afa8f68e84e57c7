import {
  backoffMs,
  type Clock,
  type Logger,
  type Random,
  sleep,
  sleepUntilWoken,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { MeshNodes } from "./mesh/mesh-nodes.ts";
import type { Batch, Poll } from "./procedure.ts";

/** A message to the reader of a stream. */
export type StreamMessage<Change> =
  /** The first message. Changes follow from this point on. */
  | { readonly kind: "hello"; readonly node: NodeId }
  | ({ readonly kind: "changes" } & Omit<Batch<Change>, "cursor">)
  /** The node has stopped answering (true), or answers again (false). */
  | { readonly kind: "interrupted"; readonly interrupted: boolean; readonly reason: string };

export interface StreamReader<Change> {
  /** Always accepts the message, and must not throw. @returns false if the reader cannot take another one yet */
  tell(message: StreamMessage<Change>): boolean;
  /** Calls back when the reader can take more. */
  ready(again: () => void): Unsubscribe;
}

export interface FollowingComponents<Change> {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly nodes: Pick<MeshNodes, "observe" | "stateOf">;
  /** Waits for changes. Rejects when the node is out of reach, and when the signal aborts. */
  readonly poll: (poll: Poll, signal: AbortSignal) => Promise<Batch<Change>>;
  readonly reader: StreamReader<Change>;
}

/** Changes in one message. */
const LIMIT = 256;
const WAIT_MS = 5_000;
/** Changes in quick succession are batched. The first one after a pause is sent at once. */
const GATHER_MS = 20;
const PAUSE_MS = 100;
/** Limits the polling rate of a node that answers quickly, above all one with no changes. */
const MIN_INTERVAL_MS = 5;
const MIN_EMPTY_INTERVAL_MS = 100;
const BACKOFF = { initialMs: 250, maximumMs: 5_000, jitterFraction: 0.2 };

/**
 * Polls one node for one reader, at the reader's pace. Nothing is buffered here: changes that a slow reader or a broken link
 * leaves behind stay in the node's feed, where they are read later or counted as coalesced.
 */
export function follow<Change>(components: FollowingComponents<Change>, node: NodeId): { close(): void } {
  const { clock, random, logger, nodes, poll, reader } = components;
  const closed = new AbortController();
  const { signal } = closed;
  /** Undefined until the node has first answered. */
  let cursor: string | undefined;
  let isTold = false;
  let failures = 0;
  /** Since the node was last said to be there. */
  let attempts = 0;
  let lastChangeMs = Number.NEGATIVE_INFINITY;
  /** Set while the reader is too slow. */
  let blocked: PromiseWithResolvers<void> | undefined;

  async function run(): Promise<void> {
    while (!signal.aborted) {
      await blocked?.promise;
      if (signal.aborted) return;
      const startedMs = clock.monotonic();
      const isFirst = cursor === undefined;
      const batch = await nextBatch();
      if (signal.aborted) return;
      if (batch !== undefined) take(batch);
      const isEmpty = batch?.changes.length === 0 && batch.coalesced === 0;
      const intervalMs = isEmpty && !isFirst ? MIN_EMPTY_INTERVAL_MS : MIN_INTERVAL_MS;
      const leftMs = intervalMs - (clock.monotonic() - startedMs);
      if (leftMs > 0) await sleep(clock, leftMs, signal);
    }
  }

  async function nextBatch(): Promise<Batch<Change> | undefined> {
    const isBusy = clock.monotonic() - lastChangeMs < PAUSE_MS;
    // The first response only sets the cursor: if it carried changes and got lost, nobody could count them.
    const waitMs = cursor === undefined ? 0 : WAIT_MS;
    const request = { cursor, limit: LIMIT, waitMs, gatherMs: isBusy ? GATHER_MS : 0 };
    try {
      return await poll(request, signal);
    } catch (error) {
      if (!signal.aborted) await fail(error);
      return undefined;
    }
  }

  function take(batch: Batch<Change>): void {
    const { changes, coalesced } = batch;
    cursor = batch.cursor;
    greet();
    attempts = 0;
    if (failures > 0) {
      failures = 0;
      tell({ kind: "interrupted", interrupted: false, reason: "" });
    }
    if (changes.length === 0 && coalesced === 0) return;
    lastChangeMs = clock.monotonic();
    tell({ kind: "changes", changes, coalesced });
  }

  async function fail(error: unknown): Promise<void> {
    failures++;
    attempts++;
    if (!(error instanceof MeshError)) logger.error({ error, node }, "Asking for changes failed.");
    if (failures === 1) {
      const reason = error instanceof MeshError ? error.message : "This node failed";
      greet();
      tell({ kind: "interrupted", interrupted: true, reason });
    }
    await sleepUntilWoken(clock, backoffMs(attempts, BACKOFF, random), whenBack, signal);
  }

  function whenBack(wake: () => void): Unsubscribe {
    return nodes.observe((changed) => {
      if (changed !== node || nodes.stateOf(changed) !== "alive") return;
      // It may not answer at once, so retry as often as for a node that has just gone.
      attempts = 0;
      wake();
    });
  }

  function greet(): void {
    if (isTold) return;
    isTold = true;
    tell({ kind: "hello", node });
  }

  function tell(message: StreamMessage<Change>): void {
    if (signal.aborted) return;
    const takesMore = reader.tell(message);
    if (!takesMore) blocked ??= Promise.withResolvers();
  }

  function unblock(): void {
    blocked?.resolve();
    blocked = undefined;
  }

  const unsubscribe = reader.ready(unblock);
  run().catch((error: unknown) => {
    if (!signal.aborted) logger.error({ error, node }, "Following changes failed.");
  });
  return {
    close() {
      closed.abort(new MeshError("CANCELLED", "Nobody follows any more"));
      unsubscribe();
      unblock();
    },
  };
}
