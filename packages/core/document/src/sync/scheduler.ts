import {
  type Clock,
  jitter,
  type Logger,
  pick,
  type Random,
  repeat,
  type Timer,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";

/** Time between exchanges with a random peer. */
const INTERVAL_MS = 10_000;
/** Jitter on the interval, so that peers do not run in lockstep. */
const SPREAD = 0.3;

export interface SchedulerComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The peers that can be reached for an exchange at this moment. */
  readonly reachablePeers: () => readonly NodeId[];
  readonly exchange: (peer: NodeId, signal: AbortSignal) => Promise<void>;
  /** Whether an exchange with a peer may take minutes. Those have a queue of their own, so that they hold up no others. */
  readonly isSlow?: (peer: NodeId) => boolean;
}

/** Schedules exchanges: periodically with a random peer, and promptly when data is missing. */
export class SyncScheduler {
  readonly #components: SchedulerComponents;
  readonly #waiting = new Map<NodeId, Timer>();
  readonly #due = new Set<NodeId>();
  readonly #slowDue = new Set<NodeId>();
  #abort = new AbortController();
  #running: Promise<void> | undefined;
  #slowRunning: Promise<void> | undefined;
  #timer: Timer | undefined;

  constructor(components: SchedulerComponents) {
    this.#components = components;
  }

  start(): void {
    const { clock, random, logger } = this.#components;
    this.#abort = new AbortController();
    const intervalMs = () => jitter(random, INTERVAL_MS, SPREAD);
    const onError = (error: unknown) => logger.error({ error }, "Could not schedule a document sync");
    this.#timer = repeat(clock, intervalMs, () => this.requestAny(0), onError);
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    for (const timer of this.#waiting.values()) timer.cancel();
    this.#waiting.clear();
    this.#due.clear();
    this.#slowDue.clear();
    this.#abort.abort(new MeshError("CANCELLED", "This peer is shutting down"));
    await this.#running;
    await this.#slowRunning;
  }

  /** Schedules an exchange with a peer at a random time within `withinMs`. */
  request(peer: NodeId, withinMs: number): void {
    const { clock, random } = this.#components;
    if (this.#abort.signal.aborted || this.#waiting.has(peer)) return;
    const begin = () => {
      this.#waiting.delete(peer);
      this.#enqueue(peer);
    };
    if (withinMs === 0) begin();
    else this.#waiting.set(peer, clock.setTimer(begin, withinMs * random.next()));
  }

  /** Schedules an exchange with a random reachable peer, unless one is yet to begin anyway. */
  requestAny(withinMs: number): void {
    const { random, reachablePeers } = this.#components;
    if (this.#waiting.size > 0 || this.#due.size > 0) return;
    const peer = pick(random, reachablePeers());
    if (peer !== undefined) this.request(peer, withinMs);
  }

  #enqueue(peer: NodeId): void {
    if (this.#isSlow(peer)) {
      this.#slowDue.add(peer);
      this.#slowRunning ??= this.#runSlow();
    } else {
      this.#due.add(peer);
      this.#running ??= this.#run();
    }
  }

  async #run(): Promise<void> {
    for (const peer of this.#due) {
      this.#due.delete(peer);
      // It may have turned out to be slow while it was waiting.
      if (this.#isSlow(peer)) this.#enqueue(peer);
      else await this.#exchange(peer);
    }
    this.#running = undefined;
  }

  async #runSlow(): Promise<void> {
    for (const peer of this.#slowDue) {
      this.#slowDue.delete(peer);
      await this.#exchange(peer);
    }
    this.#slowRunning = undefined;
  }

  #isSlow(peer: NodeId): boolean {
    return this.#components.isSlow?.(peer) === true;
  }

  async #exchange(peer: NodeId): Promise<void> {
    try {
      await this.#components.exchange(peer, this.#abort.signal);
    } catch (error) {
      // Peers come and go, and the next exchange catches up.
      this.#components.logger.debug({ peer, error }, "Failed to sync documents with a peer");
    }
  }
}
