import { defineMetrics, family, type MetricFamily } from "@pi-controller/feature/metrics";
import type { LockEngine } from "./engine.ts";
import type { Lease } from "./locks.ts";

export const lockMetrics = defineMetrics({
  requests: {
    name: "picontroller_lock_requests_total",
    help: "Requests to acquire or renew a lock through the node, by result.",
    type: "counter",
    labels: ["operation", "result"],
  },
  promises: {
    name: "picontroller_lock_promises",
    help: "Locks that the node has promised as a voter.",
    type: "gauge",
  },
  voters: {
    name: "picontroller_lock_voters",
    help: "Size of the set of lock voters, as the node knows it.",
    type: "gauge",
  },
  epoch: {
    name: "picontroller_lock_voter_epoch",
    help: "Epoch of the set of lock voters, as the node knows it.",
    type: "gauge",
  },
});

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
    const requests = Object.entries(this.#counts).flatMap(([operation, counts]) =>
      Object.entries(counts).map(([result, value]) => ({ labels: { operation, result }, value })),
    );
    return [
      family(lockMetrics.requests, requests),
      family(lockMetrics.promises, engine?.promiseCount ?? 0),
      family(lockMetrics.voters, engine?.set?.voters.length ?? 0),
      family(lockMetrics.epoch, engine?.set?.epoch ?? 0),
    ];
  }
}
