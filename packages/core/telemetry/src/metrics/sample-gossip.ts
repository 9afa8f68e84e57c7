import type { IncomingRequest, Network } from "@pi-controller/mesh";
import {
  type Clock,
  jitter,
  pick,
  type Random,
  RateLimiter,
  RecentMap,
  repeat,
  Subscriptions,
  type Timer,
} from "@pi-controller/runtime";
import { MeshError, type MetricsSample, type NodeId } from "@pi-controller/schema";
import { exchangeIntervalMs, MAX_NODES, MIN_INTERVAL_MS, spreadsByExchange } from "./metrics-budget.ts";
import { encodeSample } from "./metrics-codec.ts";
import {
  type CarriedSample,
  decodeAnswer,
  decodeComparison,
  decodePush,
  encodeAnswer,
  encodeComparison,
  encodePush,
  type SampleVersion,
  signSample,
  VERSION_LIMIT,
} from "./sample-messages.ts";
import { type HeldSample, SampleTable } from "./sample-table.ts";
import { SampleVerifier, type SampleVerifierComponents } from "./sample-verifier.ts";

export interface SampleGossipComponents
  extends Pick<SampleVerifierComponents, "signer" | "logger" | "onTaken"> {
  /** Carries the pairwise exchanges in a mesh of more than 32. */
  readonly network: Pick<Network, "self" | "request" | "handle" | "status">;
  readonly clock: Clock;
  readonly random: Random;
  /** How many peers the mesh has, this one included. */
  readonly memberCount: () => number;
  /** Whether a node belongs to the mesh. Only members' samples are accepted. */
  readonly isMember: (node: NodeId) => boolean;
}

export interface SampleGossipOptions {
  /** Increases with every start of this peer. */
  readonly bootEpoch: number;
}

export const EXCHANGE_METHOD = "metrics.exchange";
export const PUSH_METHOD = "metrics.give";
const TIMEOUT_MS = 5_000;
/** Allows for two slow requests. */
const PUSH_WITHIN_MS = 2 * TIMEOUT_MS;
const JITTER_FRACTION = 0.25;
/** Limit on peers from which a push is expected; more than a peer has connections. */
const MAX_GIVERS = 256;
/** Even a peer with no other connection asks at most every 2 s. */
const ASKING_LIMIT = { burst: 10, perSecond: 1, maxSenders: MAX_NODES };
/**
 * Limit on samples sent to one peer: the full set when it joins, then twice the rate at which new ones
 * appear.
 */
const GIVING_LIMIT = { burst: MAX_NODES, perSecond: 30, maxSenders: MAX_NODES };
/** The limit across all peers. If many start at once, some wait for the next exchange. */
const GIVING_LIMIT_IN_ALL = { burst: 4 * MAX_NODES, perSecond: 120, maxSenders: 1 };

/**
 * Spreads samples in a mesh of more than 32 peers by push-pull gossip. Each peer periodically sends a
 * connected peer the version that it holds for each node, receives the newer samples, and pushes those that
 * are newer here. Nothing is sent unsolicited.
 */
export class SampleGossip {
  readonly #components: SampleGossipComponents;
  readonly #table: SampleTable;
  readonly #verifier: SampleVerifier;
  readonly #asking = new RateLimiter(ASKING_LIMIT);
  readonly #giving = new RateLimiter(GIVING_LIMIT);
  readonly #givingInAll = new RateLimiter(GIVING_LIMIT_IN_ALL);
  /** When each outstanding push was requested, on the monotonic clock. */
  readonly #wantedAtMs = new RecentMap<NodeId, number>(MAX_GIVERS);
  readonly #subscriptions = new Subscriptions();
  #version: SampleVersion;
  #hasExchanged = false;
  /** Undefined while the mesh is too small for exchanges. */
  #exchanges: Timer | undefined;
  /** Defined while the service is running. */
  #running: AbortController | undefined;

  constructor(components: SampleGossipComponents, options: SampleGossipOptions) {
    this.#components = components;
    this.#version = { bootEpoch: options.bootEpoch, sequence: 0 };
    this.#table = new SampleTable(components);
    this.#verifier = new SampleVerifier(
      {
        ...components,
        table: this.#table,
        ownVersion: () => this.#version,
        onOwn: (version) => this.#outdo(version),
      },
      { self: components.network.self },
    );
  }

  start(): void {
    const { network } = this.#components;
    this.#running = new AbortController();
    this.#subscriptions.add(
      network.handle(EXCHANGE_METHOD, async (request) => this.#onAsked(request)),
      network.handle(PUSH_METHOD, async (request) => this.#onPush(request)),
      () => this.#pause(),
    );
    this.resume();
  }

  /** Starts the periodic exchanges if the mesh has grown large enough for them. They end when it shrinks. */
  resume(): void {
    const { clock, logger, memberCount } = this.#components;
    if (this.#running === undefined || !spreadsByExchange(memberCount())) return;
    this.#exchanges ??= repeat(
      clock,
      () => this.#waitMs(),
      () => (spreadsByExchange(memberCount()) ? this.#exchange() : this.#pause()),
      (error) => logger.error({ error }, "Failed to exchange metrics with a peer"),
    );
  }

  stop(): void {
    this.#running?.abort();
    this.#running = undefined;
    this.#subscriptions.end();
    this.#verifier.stop();
    this.#wantedAtMs.clear();
    this.#hasExchanged = false;
  }

  /** Publishes a sample of this node, replacing the previous one. */
  share(sample: MetricsSample): void {
    this.#sign(encodeSample(sample), this.#components.clock.monotonic());
  }

  forget(node: NodeId): void {
    this.#table.forget(node);
  }

  /** Drops all samples held for relaying. */
  clear(): void {
    this.#table.clear();
  }

  /**
   * Continues after a version that other peers hold, because this node's boot counter was rolled back with
   * its disk.
   */
  #outdo(version: SampleVersion): void {
    this.#version = version;
    const own = this.#table.get(this.#components.network.self);
    if (own !== undefined) this.#sign(own.body, own.measuredAtMs);
  }

  #sign(body: Uint8Array, measuredAtMs: number): void {
    const { network, signer } = this.#components;
    const { bootEpoch, sequence } = this.#version;
    // The sequence is exhausted, which only this node's own key can cause, so no newer version exists.
    if (sequence + 1 >= VERSION_LIMIT) return;
    this.#version = { bootEpoch, sequence: sequence + 1 };
    this.#table.put(signSample(signer, network.self, this.#version, body), measuredAtMs);
  }

  #pause(): void {
    this.#exchanges?.cancel();
    this.#exchanges = undefined;
  }

  #waitMs(): number {
    const { memberCount, random } = this.#components;
    // A peer that has just started asks as soon as it has a connection.
    const intervalMs = this.#hasExchanged ? exchangeIntervalMs(memberCount()) : MIN_INTERVAL_MS;
    return jitter(random, intervalMs, JITTER_FRACTION);
  }

  async #exchange(): Promise<void> {
    const { clock, network } = this.#components;
    const partner = this.#partner();
    const signal = this.#running?.signal;
    if (partner === undefined || signal === undefined) return;
    const options = { timeoutMs: TIMEOUT_MS, signal };
    const askedAtMs = clock.monotonic();
    const question = encodeComparison(this.#table.all());
    const payload = await unlessItFails(network.request(partner, EXCHANGE_METHOD, question, options));
    if (payload === undefined || signal.aborted) return;
    const { samples = [], wanted = [] } = this.#read(partner, () => decodeAnswer(payload)) ?? {};
    this.#hasExchanged = true;
    const pushed = this.#carried(partner, this.#table.of(wanted));
    this.#verifier.add(partner, samples, askedAtMs);
    if (pushed.length > 0) {
      await unlessItFails(network.request(partner, PUSH_METHOD, encodePush(pushed), options));
    }
  }

  #partner(): NodeId | undefined {
    const { isMember, network, random } = this.#components;
    const connected = new Set(network.status().connections.map(({ peer }) => peer));
    return pick(
      random,
      [...connected].filter((peer) => isMember(peer) && !this.#verifier.distrusts(peer)),
    );
  }

  #onAsked({ from, payload }: IncomingRequest): Uint8Array {
    const nowMs = this.#components.clock.monotonic();
    if (this.#verifier.distrusts(from) || this.#asking.take(from, nowMs) > 0) {
      throw new MeshError("RESOURCE_EXHAUSTED", "Too many metrics comparison requests");
    }
    const { newer, wanted } = this.#table.compare(decodeComparison(payload));
    this.#wantedAtMs.delete(from);
    if (wanted.length > 0) this.#wantedAtMs.set(from, nowMs);
    return encodeAnswer({ wanted, samples: this.#carried(from, newer) });
  }

  #onPush({ from, payload }: IncomingRequest): Uint8Array {
    const nowMs = this.#components.clock.monotonic();
    const wantedAtMs = this.#wantedAtMs.get(from);
    this.#wantedAtMs.delete(from);
    if (wantedAtMs === undefined || nowMs - wantedAtMs > PUSH_WITHIN_MS) {
      throw new MeshError("FAILED_PRECONDITION", "This peer did not request these metrics");
    }
    const samples = this.#read(from, () => decodePush(payload)) ?? [];
    this.#verifier.add(from, samples, wantedAtMs);
    return new Uint8Array();
  }

  /** @returns undefined for a malformed message, after which the peer is ignored for a while */
  #read<T>(from: NodeId, decode: () => T): T | undefined {
    try {
      return decode();
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      this.#verifier.distrust(from, error.message);
      return undefined;
    }
  }

  /** As many of the samples as the rate limits currently allow for this peer. */
  #carried(to: NodeId, samples: readonly HeldSample[]): CarriedSample[] {
    const nowMs = this.#components.clock.monotonic();
    const refused = samples.findIndex(
      () => this.#giving.take(to, nowMs) > 0 || this.#givingInAll.take("all", nowMs) > 0,
    );
    const given = refused === -1 ? samples : samples.slice(0, refused);
    return given.map((sample) => ({ ...sample, ageMs: nowMs - sample.measuredAtMs }));
  }
}

/** @returns undefined if the request failed; the next exchange picks a new partner */
async function unlessItFails(answer: Promise<Uint8Array>): Promise<Uint8Array | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof MeshError) return undefined;
    throw error;
  }
}
