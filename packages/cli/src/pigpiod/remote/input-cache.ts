import type { Observed } from "@pi-controller/hardware/schemas";
import type { Clock } from "@pi-controller/runtime";
import type { ReadPin } from "./batched-reads.ts";
import type { Grant, RemoteNode } from "./remote-node.ts";

interface Components {
  readonly node: { readonly channel: Pick<RemoteNode["channel"], "status"> };
  readonly readPin: ReadPin;
  readonly clock: Pick<Clock, "monotonic">;
}

/** A sample's age is measured from its request, so this limit also holds on a slow or dead link. */
const MAX_AGE_MS = 20;
/** A program that waits this long between reads is not polling, and may have waited for something to happen. */
const PAUSE_MS = 2;
const REFRESH_AFTER_MS = 1;

interface Sample {
  readonly observed: Observed;
  /** The number of its request. */
  readonly sequence: number;
  readonly requestedMs: number;
}

/** One connection's reads since its last pause. */
interface Burst {
  /** Samples of earlier requests are older than the pause. */
  readonly firstSequence: number;
  lastReadMs: number;
}

/**
 * Answers a program that polls inputs from recent samples, and fetches the next ones meanwhile. Only reads cause requests, so
 * neither an idle program nor a fast input costs anything.
 */
export class InputCache {
  readonly #components: Components;
  readonly #bursts = new WeakMap<object, Burst>();
  /** By reservation. */
  readonly #samples = new Map<string, Sample>();
  /** The inputs that were read from a sample since the last refresh, by reservation. */
  readonly #polled = new Map<string, Grant>();
  #nextSequence = 0;
  /** Responses to earlier requests are not kept. */
  #firstValidSequence = 0;
  #isRefreshing = false;

  constructor(components: Components) {
    this.#components = components;
  }

  /** @param reader the connection that asks @throws MeshError if the node has to be asked, and fails */
  async read(grant: Grant, reader: object): Promise<Observed> {
    const { clock, node } = this.#components;
    const nowMs = clock.monotonic();
    const burst = this.#continueBurst(reader, nowMs);
    const sample = this.#samples.get(grant.id);
    if (
      sample === undefined ||
      sample.sequence < burst.firstSequence ||
      nowMs - sample.requestedMs > MAX_AGE_MS ||
      node.channel.status.state !== "live"
    ) {
      const observed = await this.#fetch(grant);
      burst.lastReadMs = clock.monotonic();
      return observed;
    }
    this.#polled.set(grant.id, grant);
    if (!this.#isRefreshing && nowMs - sample.requestedMs >= REFRESH_AFTER_MS) void this.#refresh();
    return sample.observed;
  }

  /** Forgets the samples of all pins, including those that are on their way. */
  invalidate(): void {
    this.#samples.clear();
    this.#polled.clear();
    this.#firstValidSequence = this.#nextSequence;
  }

  /** Runs a request that changes a pin or device. Any input may be wired to that, and even a failed request may have changed it. */
  async changing<T>(request: () => Promise<T>): Promise<T> {
    this.invalidate();
    try {
      return await request();
    } finally {
      this.invalidate();
    }
  }

  #continueBurst(reader: object, nowMs: number): Burst {
    const last = this.#bursts.get(reader);
    if (last !== undefined && nowMs - last.lastReadMs < PAUSE_MS) {
      last.lastReadMs = nowMs;
      return last;
    }
    const burst = { firstSequence: this.#nextSequence, lastReadMs: nowMs };
    this.#bursts.set(reader, burst);
    return burst;
  }

  /** Never rejects: the next read of a pin that has failed asks the node, and gets the error. */
  async #refresh(): Promise<void> {
    const grants = [...this.#polled.values()];
    this.#polled.clear();
    this.#isRefreshing = true;
    await Promise.allSettled(grants.map((grant) => this.#fetch(grant)));
    this.#isRefreshing = false;
  }

  async #fetch(grant: Grant): Promise<Observed> {
    const { clock, readPin } = this.#components;
    const request = { sequence: this.#nextSequence++, requestedMs: clock.monotonic() };
    try {
      const observed = await readPin(grant);
      const oldestWanted = this.#samples.get(grant.id)?.sequence ?? this.#firstValidSequence;
      if (request.sequence >= oldestWanted) this.#samples.set(grant.id, { ...request, observed });
      return observed;
    } catch (error) {
      this.invalidate();
      throw error;
    }
  }
}
