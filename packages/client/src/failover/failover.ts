import { MeshError, networkErrorCause } from "@pi-controller/schema";
import { type ClientClock, hostRandom, randomId } from "../time.ts";
import { firstResult } from "./first-passing.ts";
import type { NodeDirectory } from "./node-directory.ts";
import { wasNeverSent } from "./unsent.ts";
import { untilAborted } from "./until-aborted.ts";

export interface FailoverTiming {
  /** The silence after which the node is probed while something waits for it. One that hangs closes no connection. */
  readonly probeAfterMs: number;
  /** How long a probe may stay unanswered before another node is taken. */
  readonly patienceMs: number;
}

/** Leaves a silent node after a second, which is in time for a lease of five. */
export const QUICK_FAILOVER: FailoverTiming = { probeAfterMs: 500, patienceMs: 500 };

/** After this much silence, the node is probed before it gets a change that could not be sent elsewhere afterwards. */
const RECENT_MS = 5_000;

interface Components {
  readonly clock: ClientClock;
  readonly directory: NodeDirectory;
}

interface RunOptions {
  /** The caller's timeout or cancellation. */
  readonly signal: AbortSignal;
  readonly isRepeatable: boolean;
  /** Whether to give up when the node is replaced. By default only if it is repeatable, since the node may merely be busy. */
  readonly endsWithNode?: boolean;
}

/** One check, shared by all who wait for it. It ends when the last one leaves, so that it does not delay the program's exit. */
interface Check {
  readonly done: Promise<void>;
  readonly abandoned: AbortController;
  waiters: number;
}

/** Tracks which node a client talks to, and moves its requests and streams to another when that one stops answering. */
export class Failover {
  readonly #components: Components;
  readonly #first: string;
  readonly #timing: FailoverTiming;
  readonly #id = randomId(hostRandom);
  readonly #onReplaced = new Set<() => void>();
  #current: string;
  #moves = 0;
  #check: Check | undefined;
  #heardMs: number;

  /** @param first the base URL to start with */
  constructor(components: Components, first: string, timing = QUICK_FAILOVER) {
    this.#components = components;
    this.#first = first;
    this.#timing = timing;
    this.#current = first;
    this.#heardMs = components.directory.hasLearned ? components.clock.monotonic() : Number.NEGATIVE_INFINITY;
  }

  /** The value of `Client-Epoch`, which changes with each move. With it, a pin's node refuses what was stuck in the old node. */
  get epoch(): string {
    return `${this.#id}.${this.#moves}`;
  }

  /** Translates a URL of the first node to the current node. */
  locate(url: URL): URL {
    if (this.#current === this.#first) return url;
    const prefixOf = (node: string) => new URL(node).pathname.replace(/\/$/, "");
    const path = prefixOf(this.#current) + url.pathname.slice(prefixOf(this.#first).length);
    const located = new URL(path + url.search, this.#current);
    if (url.protocol.startsWith("ws")) located.protocol = located.protocol.replace("http", "ws");
    return located;
  }

  /** Records an answer from the current node. This also keeps the list of nodes fresh, without a timer. */
  noteAnswer(): void {
    this.#heardMs = this.#components.clock.monotonic();
    void this.#components.directory.refresh(this.#current);
  }

  /**
   * Runs a request. If its node is replaced, runs it again, provided that it is repeatable or was never sent.
   *
   * @param request must give up when its signal aborts
   * @throws the request's error; MeshError UNAVAILABLE if its node is not the first one, or was replaced
   */
  async run<T>(request: (signal: AbortSignal) => Promise<T>, options: RunOptions): Promise<T> {
    const { isRepeatable, signal, endsWithNode = isRepeatable } = options;
    await this.#prepare(options);
    for (;;) {
      signal.throwIfAborted();
      const [node, moves, replaced] = [this.#current, this.#moves, new AbortController()];
      const stopWatching = this.watch(() => endsWithNode && replaced.abort());
      try {
        const result = await request(AbortSignal.any([signal, replaced.signal]));
        if (this.#moves === moves) this.noteAnswer();
        return result;
      } catch (error) {
        if (this.#moves === moves) {
          this.#heardMs = Number.NEGATIVE_INFINITY;
          await this.check(signal);
        }
        if (signal.aborted || error instanceof MeshError) throw error;
        if (this.#moves === moves) throw node === this.#first ? error : unreachable(node, error);
        if (!isRepeatable && !wasNeverSent(error)) throw interrupted(node, error);
      } finally {
        stopWatching();
      }
    }
  }

  /**
   * Probes the current node whenever it is silent, until it is replaced.
   *
   * @param onReplaced should close the caller's connection, which hangs if the node's link is down
   * @returns a function that stops watching
   */
  watch(onReplaced: () => void): () => void {
    const { clock } = this.#components;
    const { probeAfterMs } = this.#timing;
    const stopped = new AbortController();
    const probeIfDue = async (): Promise<void> => {
      const dueInMs = this.#heardMs + probeAfterMs - clock.monotonic();
      if (dueInMs <= 0) await this.check(stopped.signal);
      if (stopped.signal.aborted) return;
      timer = clock.setTimer(() => void probeIfDue(), dueInMs > 0 ? dueInMs : probeAfterMs);
    };
    let timer = clock.setTimer(() => void probeIfDue(), probeAfterMs);
    const stop = (): void => {
      this.#onReplaced.delete(listener);
      timer.cancel();
      stopped.abort();
    };
    const listener = (): void => {
      stop();
      onReplaced();
    };
    this.#onReplaced.add(listener);
    return stop;
  }

  /** Replaces the current node if it is down and another is up. Returns early if the signal aborts. */
  async check(signal: AbortSignal = new AbortController().signal): Promise<void> {
    if (signal.aborted || !this.#components.directory.hasAlternativeTo(this.#current)) return;
    if (this.#check === undefined) {
      const abandoned = new AbortController();
      this.#check = { abandoned, waiters: 0, done: this.#replaceIfDown(abandoned.signal) };
    }
    const check = this.#check;
    check.waiters++;
    await untilAborted(check.done, signal);
    if (--check.waiters > 0) return;
    this.#check = undefined;
    check.abandoned.abort();
  }

  async #prepare({ isRepeatable, signal }: RunOptions): Promise<void> {
    const { clock, directory } = this.#components;
    const isInDoubt = clock.monotonic() - this.#heardMs > RECENT_MS;
    const hasFailed = this.#heardMs === Number.NEGATIVE_INFINITY;
    // The caller cannot end this check, or one with a short timeout would never get away from a silent node.
    if (isRepeatable ? hasFailed : isInDoubt) await untilAborted(this.check(), signal);
    if (!directory.hasLearned) await untilAborted(directory.refresh(this.#current), signal);
  }

  /** Takes the first node that answers. The current one has a head start. */
  async #replaceIfDown(abandoned: AbortSignal): Promise<void> {
    const { clock, directory } = this.#components;
    const node = this.#current;
    const next = await firstResult(clock, this.#timing.patienceMs, [
      async (lost) => ((await directory.isUp(node, AbortSignal.any([abandoned, lost]))) ? node : undefined),
      (lost) => directory.findAlternativeTo(node, AbortSignal.any([abandoned, lost])),
    ]);
    if (next === undefined || abandoned.aborted) return;
    this.#heardMs = clock.monotonic();
    if (next === node) return;
    this.#current = next;
    this.#moves++;
    for (const listener of Array.from(this.#onReplaced)) listener();
  }
}

function unreachable(node: string, cause: unknown): MeshError {
  const parts = [`The peer at ${new URL(node).host} cannot be reached`, networkErrorCause(cause) ?? []];
  return new MeshError("UNAVAILABLE", parts.flat().join(": "), { cause });
}

function interrupted(node: string, cause: unknown): MeshError {
  const message = `The peer at ${new URL(node).host} stopped responding, and may or may not have made the change`;
  return new MeshError("UNAVAILABLE", message, { cause });
}
