import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Lease, LocksPort } from "../ports.ts";

const LATENCY_MS = 4;

/** One arbiter that stands in for a majority of voters. The simulation runs the scheduler on the real locks. */
export class MemoryLocks {
  readonly notes = new Map<string, string>();
  readonly #clock: Clock;
  readonly #held = new Map<string, Lease & { readonly holder: string }>();
  #lastToken = 0;
  #resetAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** As when an admin has replaced voters that are gone for good. */
  reset(): void {
    this.notes.clear();
    this.#resetAtMs = this.#clock.now();
  }

  /** @param hasMajority whether the node can reach the voters now */
  portFor(hasMajority: () => boolean): LocksPort {
    const ask = async <Result>(decide: () => Result): Promise<Result> => {
      await sleep(this.#clock, LATENCY_MS);
      if (!hasMajority()) throw new MeshError("UNAVAILABLE", "No majority of voters answers");
      return decide();
    };
    const isLive = ({ id, name }: Lease): boolean => this.#live(name)?.id === id;
    return {
      acquire: ({ holder, name, ttlMs }) =>
        ask(() => {
          if (this.#live(name) !== undefined) return undefined;
          const token = ++this.#lastToken;
          return this.#grant({ name, id: `lease-${token}`, token, ttlMs, validUntilMs: 0, holder });
        }),
      renew: (lease) => ask(() => (isLive(lease) ? this.#grant({ holder: "", ...lease }) : undefined)),
      release: (lease) =>
        ask(() => {
          if (isLive(lease)) this.#held.delete(lease.name);
        }),
      setNote: (lease, note) =>
        ask(() => {
          if (!isLive(lease)) throw new MeshError("ABORTED", "The lease has ended");
          this.notes.set(lease.name, note);
        }),
      resetAtMs: () => this.#resetAtMs,
      inspect: (name) => ask(() => ({ holder: this.#live(name)?.holder, note: this.notes.get(name) })),
    };
  }

  #live(name: string): (Lease & { readonly holder: string }) | undefined {
    const lease = this.#held.get(name);
    return lease !== undefined && lease.validUntilMs > this.#clock.monotonic() ? lease : undefined;
  }

  #grant(lease: Lease & { readonly holder: string }): Lease {
    const granted = {
      ...lease,
      validUntilMs: this.#clock.monotonic() + lease.ttlMs,
      note: this.notes.get(lease.name),
    };
    this.#held.set(lease.name, granted);
    return granted;
  }
}
