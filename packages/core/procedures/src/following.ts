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
  /** Resumes from a position that an earlier reader was told, by any node. It is not validated. */
  readonly position?: string | undefined;
  /**
   * Always accepts the message, and must not throw.
   *
   * @param position where to resume once the message has been handled; undefined if that has not changed
   * @returns false if the reader cannot take another one yet
   */
  tell(message: StreamMessage<Change>, position?: string): boolean;
  /** Changes may have been missed, before those that follow. Must not throw. */
  tellGap?(position?: string): void;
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
  /** See `ProcedureDefinition.continues`. */
  readonly continues?: (from: string, to: string) => boolean;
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
export class Follower<Change> {
  readonly #components: FollowingComponents<Change>;
  readonly #node: NodeId;
  readonly #closed = new AbortController();
  readonly #signal = this.#closed.signal;
  #unsubscribe: Unsubscribe | undefined;
  /** Undefined until the node has first answered, unless the reader resumes. */
  #cursor: string | undefined;
  #isFirstPoll = true;
  /** The reader's position is of no use, which it has not been told yet. */
  #hasLostPosition: boolean;
  #isGreeted = false;
  /** Failed polls in a row. */
  #failures = 0;
  /** Failed polls since the node was last reported alive; sets the backoff. */
  #attempts = 0;
  #lastChangeMs = Number.NEGATIVE_INFINITY;
  /** Set while the reader is too slow. */
  #blocked: PromiseWithResolvers<void> | undefined;

  constructor(components: FollowingComponents<Change>, node: NodeId) {
    this.#components = components;
    this.#node = node;
    const { position } = components.reader;
    // A cursor means something only to the node that it is from.
    if (position?.startsWith(`${node}:`)) this.#cursor = position.slice(`${node}:`.length);
    this.#hasLostPosition = position !== undefined && this.#cursor === undefined;
  }

  /** Polls until `close` is called. */
  start(): void {
    const { logger, reader } = this.#components;
    this.#unsubscribe = reader.ready(() => this.#unblock());
    this.#run().catch((error: unknown) => {
      if (!this.#signal.aborted) logger.error({ error, node: this.#node }, "Failed to stream changes");
    });
  }

  close(): void {
    this.#closed.abort(new MeshError("CANCELLED", "The stream was closed"));
    this.#unsubscribe?.();
    this.#unblock();
  }

  async #run(): Promise<void> {
    const { clock } = this.#components;
    while (!this.#signal.aborted) {
      await this.#blocked?.promise;
      if (this.#signal.aborted) return;
      const startedMs = clock.monotonic();
      const isFirst = this.#isFirstPoll;
      const batch = await this.#nextBatch();
      if (this.#signal.aborted) return;
      if (batch !== undefined) this.#deliver(batch);
      const isEmpty = batch?.changes.length === 0 && batch.coalesced === 0;
      const intervalMs = isEmpty && !isFirst ? MIN_EMPTY_INTERVAL_MS : MIN_INTERVAL_MS;
      const leftMs = intervalMs - (clock.monotonic() - startedMs);
      if (leftMs > 0) await sleep(clock, leftMs, this.#signal);
    }
  }

  async #nextBatch(): Promise<Batch<Change> | undefined> {
    const { clock, poll } = this.#components;
    const isBusy = clock.monotonic() - this.#lastChangeMs < PAUSE_MS;
    // The first response only sets the cursor: if it carried changes and got lost, nobody could count them.
    const waitMs = this.#isFirstPoll ? 0 : WAIT_MS;
    const request = { cursor: this.#cursor, limit: LIMIT, waitMs, gatherMs: isBusy ? GATHER_MS : 0 };
    try {
      return await poll(request, this.#signal);
    } catch (error) {
      const isInvalid = error instanceof MeshError && error.code === "INVALID_ARGUMENT";
      if (isInvalid && this.#isFirstPoll && this.#cursor !== undefined) {
        this.#cursor = undefined;
        this.#hasLostPosition = true;
      } else if (!this.#signal.aborted) await this.#fail(error);
      return undefined;
    }
  }

  #deliver(batch: Batch<Change>): void {
    const { clock, continues, reader } = this.#components;
    const { changes, coalesced, cursor } = batch;
    const hasStartedOver = this.#cursor !== undefined && continues?.(this.#cursor, cursor) === false;
    const hasGap = this.#hasLostPosition || hasStartedOver || coalesced > 0;
    const isEmpty = changes.length === 0 && coalesced === 0;
    const position = `${this.#node}:${cursor}`;
    // A reader that is cut off between these messages must get the remaining ones again.
    const reached = isEmpty ? position : undefined;
    this.#cursor = cursor;
    this.#isFirstPoll = false;
    this.#hasLostPosition = false;
    this.#greet(hasGap ? undefined : reached);
    if (hasGap) reader.tellGap?.(reached);
    this.#attempts = 0;
    if (this.#failures > 0) {
      this.#failures = 0;
      this.#send({ kind: "interrupted", interrupted: false, reason: "" }, reached);
    }
    if (isEmpty) return;
    this.#lastChangeMs = clock.monotonic();
    this.#send({ kind: "changes", changes, coalesced }, position);
  }

  async #fail(error: unknown): Promise<void> {
    const { clock, logger, random } = this.#components;
    this.#failures++;
    this.#attempts++;
    if (!(error instanceof MeshError))
      logger.error({ error, node: this.#node }, "Failed to poll for changes");
    if (this.#failures === 1) {
      const reason = error instanceof MeshError ? error.message : "Internal error on this node";
      this.#greet();
      this.#send({ kind: "interrupted", interrupted: true, reason });
    }
    await sleepUntilWoken(
      clock,
      backoffMs(this.#attempts, BACKOFF, random),
      (wake) => this.#onNodeBack(wake),
      this.#signal,
    );
  }

  #onNodeBack(wake: () => void): Unsubscribe {
    const { nodes } = this.#components;
    return nodes.observe((changed) => {
      if (changed !== this.#node || nodes.stateOf(changed) !== "alive") return;
      // It may not answer at once, so retry as often as for a node that has just gone down.
      this.#attempts = 0;
      wake();
    });
  }

  #greet(position?: string): void {
    if (this.#isGreeted) return;
    this.#isGreeted = true;
    this.#send({ kind: "hello", node: this.#node }, position);
  }

  #send(message: StreamMessage<Change>, position?: string): void {
    if (this.#signal.aborted) return;
    const takesMore = this.#components.reader.tell(message, position);
    if (!takesMore) this.#blocked ??= Promise.withResolvers();
  }

  #unblock(): void {
    this.#blocked?.resolve();
    this.#blocked = undefined;
  }
}
