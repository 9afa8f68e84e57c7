import type { Timer, Unsubscribe } from "@pi-controller/runtime";
import { kubeHealthCollection } from "../records.ts";
import type { NodeComponents } from "../steps/run-k3s.ts";

/** The pauses between checks, ten minutes in all. A problem that outlasts them is left to the periodic check, since each one starts a dozen programs. */
const PAUSES_MS = [5_000, 10_000, 15_000, ...Array.from({ length: 19 }, () => 30_000)];

/**
 * Repeats the health check soon after it first finds drift, and after a restart with drift on record. Many problems pass within
 * seconds, such as a K3s that is starting, and would otherwise keep the cluster degraded until the next periodic check.
 */
export function recheckDrift(
  components: Pick<NodeComponents, "clock" | "documents" | "nodes" | "publishHealth">,
): Unsubscribe {
  const { clock, documents, nodes, publishHealth } = components;
  const health = documents.own.collection(kubeHealthCollection);
  let hadDrift = false;
  let timer: Timer | undefined;
  const unsubscribe = health.observe(update);
  update();
  return () => {
    unsubscribe();
    timer?.cancel();
  };

  function update(): void {
    const hasDrift = (health.get(nodes.self)?.drift.length ?? 0) > 0;
    if (!hasDrift) timer?.cancel();
    else if (!hadDrift) schedule(PAUSES_MS);
    hadDrift = hasDrift;
  }

  function schedule([pauseMs, ...rest]: readonly number[]): void {
    if (pauseMs === undefined) return;
    timer = clock.setTimer(() => {
      schedule(rest);
      void publishHealth();
    }, pauseMs);
  }
}
