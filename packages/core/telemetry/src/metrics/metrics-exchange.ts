import type { Gossip, GossipMessage } from "@pi-controller/mesh";
import {
  jitter,
  type Logger,
  limitedLogger,
  RateLimiter,
  type Service,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type MetricsSample, type NodeId } from "@pi-controller/schema";
import {
  BATCH_INTERVAL_MS,
  batchStaleAfterMs,
  MAX_NODES,
  MIN_INTERVAL_MS,
  publishIntervalMs,
  spreadsByExchange,
  staleAfterMs,
} from "./metrics-budget.ts";
import { decodeMetrics, encodeMetrics, MAX_SAMPLES, packSample } from "./metrics-codec.ts";
import { MetricsDemand } from "./metrics-demand.ts";
import { type HeardSample, MetricsHistory } from "./metrics-history.ts";
import { SampleGossip, type SampleGossipComponents, type SampleGossipOptions } from "./sample-gossip.ts";

export interface MetricsExchangeComponents extends Omit<SampleGossipComponents, "onTaken"> {
  /** Broadcasts samples in a mesh of up to 32. */
  readonly gossip: Gossip;
}

export interface MetricsExchangeOptions extends SampleGossipOptions {
  /** How many samples of all nodes to keep in memory, if not the default. */
  readonly historyPoints?: number | undefined;
  /** How many members the mesh had when this peer started. Defaults to few. */
  readonly membersAtStart?: number;
}

const METRICS_TOPIC = "metrics";
/** A request for live samples makes all peers send them to all others. In a larger mesh, a peer's start is not worth that. */
const MAX_MEMBERS_TO_ASK_AT_START = 8;
const JITTER_FRACTION = 0.1;
/** Sample timing jitters, so one that is at most this early is sent rather than held back. */
const EARLY_MS = MIN_INTERVAL_MS / 4;
/** More than a peer measures between two messages in the largest mesh. */
const MAX_UNSENT = 300;
/**
 * A faster sender is broken or hostile. The burst covers messages that queue up while this process stalls.
 */
const SENDER_LIMIT = { burst: 10, perSecond: 1, maxSenders: MAX_NODES };
const LOG_PERIOD_MS = 60_000;
/** Older clock readings are ignored, because the clock may have been set since. */
const CLOCKS_KEPT_MS = 600_000;

/** Publishes this machine's metrics, and keeps the history of all nodes. */
export class MetricsExchange implements Service {
  readonly name = "metrics";
  readonly #components: MetricsExchangeComponents;
  readonly #self: NodeId;
  readonly #history: MetricsHistory;
  readonly #demand = new MetricsDemand();
  readonly #senders = new RateLimiter(SENDER_LIMIT);
  readonly #limitedLogger: Logger;
  readonly #sampleGossip: SampleGossip;
  readonly #asksAtStart: boolean;
  #unsent: MetricsSample[] = [];
  /**
   * When this node last published, and how many intervals until the next time; undefined before the first.
   */
  #told: { readonly atMs: number; readonly intervals: number } | undefined;
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: MetricsExchangeComponents, options: MetricsExchangeOptions) {
    this.#history = new MetricsHistory(options.historyPoints);
    this.#components = components;
    this.#self = components.network.self;
    this.#asksAtStart = (options.membersAtStart ?? 1) <= MAX_MEMBERS_TO_ASK_AT_START;
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
    this.#sampleGossip = new SampleGossip(
      {
        ...components,
        onTaken: (node, sample, measuredAtMs) => this.#history.add(node, [sample], measuredAtMs),
      },
      options,
    );
  }

  async start(): Promise<void> {
    if (this.#unsubscribe !== undefined) return;
    this.#unsubscribe = this.#components.gossip.subscribe(METRICS_TOPIC, (message) => this.#receive(message));
    this.#sampleGossip.start();
    // A peer that has just started knows nothing yet.
    if (this.#asksAtStart) this.watch();
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
    this.#sampleGossip.stop();
    this.#unsent = [];
    this.#told = undefined;
  }

  /** Stores a sample of this machine immediately, and publishes it when due. */
  record(sample: MetricsSample): void {
    const nowMs = this.#components.clock.monotonic();
    this.#history.add(this.#self, [packSample(sample)], nowMs);
    if (this.#unsubscribe === undefined) return;
    this.#unsent.push(sample);
    this.#unsent.splice(0, this.#unsent.length - MAX_UNSENT);
    if (this.#isDue(nowMs)) this.#publish(nowMs);
    this.#sampleGossip.resume();
  }

  /** Call this whenever somebody reads other nodes' metrics. They then send each sample at once for a few seconds. */
  watch(): void {
    this.#demand.watch(this.#components.clock.monotonic());
  }

  /** A node's latest sample; undefined if none was received. */
  last(node: NodeId): HeardSample | undefined {
    return this.#history.last(node);
  }

  /**
   * A node's retained samples, oldest first.
   *
   * @param query `sinceMs`: only samples received after this Unix time, by this peer's clock; `limit`: only the
   *   newest samples
   */
  history(
    node: NodeId,
    query: { readonly sinceMs?: number | undefined; readonly limit: number },
  ): HeardSample[] {
    const { clock } = this.#components;
    const ageMs = query.sinceMs === undefined ? Number.POSITIVE_INFINITY : clock.now() - query.sinceMs;
    return this.#history.list(node, clock.monotonic() - ageMs, query.limit);
  }

  /**
   * Each other node's clock as Unix time in ms, at the moment when this peer's monotonic clock was 0. Accurate to a
   * second or two.
   */
  clocks(): ReadonlyMap<NodeId, number> {
    const clocks = this.#history.clocks(this.#components.clock.monotonic() - CLOCKS_KEPT_MS);
    clocks.delete(this.#self);
    return clocks;
  }

  /** The age at which a value is stale at the current mesh size and pace, in ms. */
  staleAfterMs(): number {
    const { clock, memberCount } = this.#components;
    const members = memberCount();
    return this.#demand.expectsLive(clock.monotonic()) ? staleAfterMs(members) : batchStaleAfterMs(members);
  }

  /** Drops a node's data, for example after it was removed from the mesh. */
  forget(node: NodeId): void {
    this.#history.forget(node);
    this.#sampleGossip.forget(node);
  }

  #isDue(nowMs: number): boolean {
    if (this.#told === undefined) return true;
    const { atMs, intervals } = this.#told;
    const shortestMs = publishIntervalMs(this.#components.memberCount());
    const intervalMs = this.#demand.sendsLive(nowMs) ? shortestMs : Math.max(shortestMs, BATCH_INTERVAL_MS);
    return nowMs >= atMs + intervals * intervalMs - EARLY_MS;
  }

  #publish(nowMs: number): void {
    const { random, memberCount } = this.#components;
    // A random first interval spreads the peers evenly, even if many started together.
    const intervals = this.#told === undefined ? random.next() : jitter(random, 1, JITTER_FRACTION);
    this.#told = { atMs: nowMs, intervals };
    const samples = this.#unsent;
    this.#unsent = [];
    if (!spreadsByExchange(memberCount())) {
      // Drop samples from when the mesh was larger. If it grew again, they would be relayed instead of newer
      // ones.
      this.#sampleGossip.clear();
      return this.#send(samples.slice(-MAX_SAMPLES));
    }
    const sample = digest(samples);
    if (sample !== undefined) this.#sampleGossip.share(sample);
  }

  #send(samples: readonly MetricsSample[]): void {
    const { clock, gossip } = this.#components;
    const live = this.#demand.isWatched(clock.monotonic());
    gossip
      .publish(METRICS_TOPIC, encodeMetrics(samples.map(packSample), { live }))
      .catch((error: unknown) => {
        this.#limitedLogger.warn({ error }, "Could not broadcast metrics");
      });
  }

  #receive({ from, payload }: GossipMessage): void {
    if (from === this.#self) return;
    const { clock } = this.#components;
    if (this.#senders.take(from, clock.monotonic()) > 0) {
      this.#limitedLogger.warn({ from }, "Skipped metrics from a peer that exceeded its rate limit");
      return;
    }
    try {
      const { live, samples } = decodeMetrics(payload);
      this.#history.add(from, samples, clock.monotonic());
      if (live) this.#demand.request(clock.monotonic());
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      this.#limitedLogger.warn({ from, reason: error.message }, "Skipped invalid metrics from a peer");
    }
  }
}

/**
 * Summarises samples as the newest one with their average CPU usage, because a single CPU reading says little
 * about several minutes.
 *
 * @param samples oldest first
 * @returns undefined if there are none
 */
function digest(samples: readonly MetricsSample[]): MetricsSample | undefined {
  const newest = samples.at(-1);
  if (newest === undefined) return undefined;
  const usages = samples.flatMap(({ cpuUsage }) => (cpuUsage === null ? [] : [cpuUsage]));
  const cpuUsage = usages.length === 0 ? null : usages.reduce((sum, usage) => sum + usage, 0) / usages.length;
  return { ...newest, cpuUsage };
}
