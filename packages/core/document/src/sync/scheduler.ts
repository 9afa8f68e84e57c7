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
}

/** Schedules exchanges: periodically with a random peer, and promptly when data is missing. */
export class SyncScheduler {
  readonly #components: SchedulerComponents;
  readonly #waiting = new Map<NodeId, Timer>();
  readonly #due = new Set<NodeId>();
  #abort = new AbortController();
  #running: Promise<void> | undefined;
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
    this.#abort.abort(new MeshError("CANCELLED", "This peer is shutting down"));
    await this.#running;
  }

  /** Schedules an exchange with a peer at a random time within `withinMs`. */
  request(peer: NodeId, withinMs: number): void {
    const { clock, random } = this.#components;
    if (this.#abort.signal.aborted || this.#waiting.has(peer)) return;
    const begin = () => {
      this.#waiting.delete(peer);
      this.#due.add(peer);
      this.#running ??= this.#run();
    };
    if (withinMs === 0) begin();
    else this.#waiting.set(peer, clock.setTimer(begin, withinMs * random.next()));
  }

  /** Schedules an exchange with a random reachable peer. */
  requestAny(withinMs: number): void {
    const { random, reachablePeers } = this.#components;
    const peer = pick(random, reachablePeers());
    if (peer !== undefined) this.request(peer, withinMs);
  }

  async #run(): Promise<void> {
    const { logger } = this.#components;
    for (const peer of this.#due) {
      this.#due.delete(peer);
      try {
        await this.#components.exchange(peer, this.#abort.signal);
      } catch (error) {
        // Peers come and go, and the next exchange catches up.
        logger.debug({ peer, error }, "Failed to sync documents with a peer");
      }
    }
    this.#running = undefined;
  }
}
