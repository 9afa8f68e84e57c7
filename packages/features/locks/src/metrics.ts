import type { MetricFamily } from "@pi-controller/feature/metrics";
import type { LockEngine } from "./engine.ts";
import type { Lease } from "./locks.ts";

/** Counts the requests of this peer, and reports its view of the voters. */
export class LockMetrics {
  readonly #counts = {
    acquire: { granted: 0, refused: 0, failed: 0 },
    renew: { granted: 0, refused: 0, failed: 0 },
  };

  async count(
    operation: "acquire" | "renew",
    request: Promise<Lease | undefined>,
  ): Promise<Lease | undefined> {
    const counts = this.#counts[operation];
    try {
      const lease = await request;
      counts[lease === undefined ? "refused" : "granted"]++;
      return lease;
    } catch (error) {
      counts.failed++;
      throw error;
    }
  }

  /** @param engine undefined while locks are unused */
  collect(engine: Pick<LockEngine, "promiseCount" | "set"> | undefined): readonly MetricFamily[] {
    const gauge = (name: string, help: string, value = 0): MetricFamily => ({
      name: `picontroller_lock_${name}`,
      help,
      type: "gauge",
      samples: [{ value }],
    });
    return [
      {
        name: "picontroller_lock_requests_total",
        help: "Requests to acquire or renew a lock through this node, by result.",
        type: "counter",
        samples: Object.entries(this.#counts).flatMap(([operation, counts]) =>
          Object.entries(counts).map(([result, value]) => ({ labels: { operation, result }, value })),
        ),
      },
      gauge("promises", "Locks that this node has promised as a voter.", engine?.promiseCount),
      gauge("voters", "Size of the set of lock voters.", engine?.set?.voters.length),
      gauge("voter_epoch", "Epoch of the set of lock voters.", engine?.set?.epoch),
    ];
  }
}
