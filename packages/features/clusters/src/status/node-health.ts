import type { Finding } from "@pi-controller/feature/problems";
import { SerialQueue, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeComponents } from "../steps/run-k3s.ts";
import { departureFindings, UNCHECKED } from "./findings.ts";
import type { HealthMonitor } from "./health-monitor.ts";
import type { HealthComponents } from "./observe-node.ts";

/** The first check waits until the peer has finished starting. */
const FIRST_CHECK_MS = 20_000;

export interface NodeHealth extends Pick<NodeComponents, "publishHealth" | "reportDrift"> {
  readonly findings: () => readonly Finding[];
}

/** This node's health checks, which are loaded only once it is in a cluster. */
export function nodeHealth(components: HealthComponents): NodeHealth {
  const { logger, nodes, own } = components;
  const reported = new Map<string, readonly string[]>();
  // Checks run in sequence, so that an older result never overwrites a newer one.
  const checks = new SerialQueue();
  /** Callers share the check that has yet to begin, so that none pile up while K3s hangs. */
  let queued: Promise<void> | undefined;
  let monitor: HealthMonitor | undefined;

  async function check(): Promise<void> {
    const loaded = await import("./health-monitor.ts").finally(() => {
      queued = undefined;
    });
    monitor ??= new loaded.HealthMonitor(components, reported);
    await monitor.check();
  }

  async function publishHealth(): Promise<void> {
    if (own.get()?.state !== "member") return;
    queued ??= checks.run(check).catch((error: unknown) => {
      logger.warn({ error }, "Failed to check this node's Kubernetes status");
    });
    await queued;
  }

  return {
    publishHealth,
    reportDrift(source, problems) {
      const hasChanged = problems.join() !== (reported.get(source) ?? []).join();
      reported.set(source, problems);
      if (hasChanged) void publishHealth();
    },
    findings() {
      if (own.get() === undefined) return departureFindings(nodes.nameOf(nodes.self));
      return [...(monitor?.findings() ?? []), ...UNCHECKED];
    },
  };
}

/** Publishes this node's health as soon as it has joined, because users look at a new cluster at once, and soon after a boot. */
export function publishFirstHealth({ clock, own, publishHealth }: NodeComponents): Unsubscribe {
  let wasMember = own.get()?.state === "member";
  const timer = wasMember ? clock.setTimer(() => void publishHealth(), FIRST_CHECK_MS) : undefined;
  const unsubscribe = own.observe(() => {
    const isMember = own.get()?.state === "member";
    if (isMember && !wasMember) void publishHealth();
    wasMember = isMember;
  });
  return () => {
    timer?.cancel();
    unsubscribe();
  };
}
