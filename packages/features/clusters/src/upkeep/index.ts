// The work that a member does outside any operation, to stay in its cluster or to stay out of it.
import {
  jitter,
  repeat,
  SerialQueue,
  type Service,
  type Timer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { ownLabels, updateLabels } from "../kube/update-labels.ts";
import { observeClusters } from "../records.ts";
import { findRemovalNotice } from "../removal-notices.ts";
import { recordAgents, serveAgentTokens } from "./admitted-agents.ts";
import type { certificateRenewal } from "./certificate-renewal.ts";
import type { UpkeepComponents } from "./components.ts";
import type { agentRejoin } from "./refused-agent.ts";

/** Each health check starts a dozen small programs. */
const EVERY_MS = 120_000;

/**
 * Checks this node's health and does its upkeep every few minutes. Upkeep also runs when the peer starts, a node is removed
 * or revoked, this node's labels change, or this node's cluster is detached.
 *
 * @param isChanging whether an operation is changing the cluster of this id; upkeep then restarts nothing
 */
export function startUpkeep(
  components: UpkeepComponents,
  isChanging: (cluster: string) => boolean,
): readonly (Timer | Unsubscribe)[] {
  const { clock, directory, documents, logger, notices, own, random, publishHealth, trust } = components;
  let renewCertificates: ReturnType<typeof certificateRenewal> | undefined;
  let rejoinIfRefused: ReturnType<typeof agentRejoin> | undefined;
  const stopping = new AbortController();
  const passes = new SerialQueue();
  const run = () => passes.run(() => attempt(pass));
  const check = async () => {
    await publishHealth();
    await run();
  };
  let revoked = trust.view.revocations.size;
  let labels: string | undefined;
  void run();
  return [
    repeat(clock, () => jitter(random, EVERY_MS, 0.2), check, warn),
    notices.observe(() => void run()),
    observeClusters(documents.mesh, () => {
      const record = own.get();
      if (record?.adopted !== undefined && directory.clusterOf(record.node) === undefined) void run();
    }),
    trust.observe(() => {
      if (trust.view.revocations.size !== revoked) void run();
      revoked = trust.view.revocations.size;
    }),
    own.observe(() => {
      // A restored cluster must not inherit these problems.
      if (own.get() === undefined)
        for (const source of ["members", "tokens"]) components.reportDrift(source, []);
    }),
    components.roster.observe(() => {
      if (own.get() === undefined) return;
      const before = labels;
      labels = JSON.stringify(ownLabels(components));
      if (labels !== before) void run();
    }),
    serveAgentTokens(components),
    () => stopping.abort(),
  ];

  async function pass(): Promise<void> {
    // Outdated records could hide a running operation, or name a server that has been added again since.
    await components.caughtUp;
    const record = own.get();
    if (record === undefined || stopping.signal.aborted || trust.view.revocations.has(record.node)) return;
    if (record.adopted !== undefined) {
      return (await import("../adoption/upkeep.ts")).keepAdoption(components, isChanging(record.cluster.id));
    }
    const notice = findRemovalNotice(documents, record);
    if (notice !== undefined && (await notices.get(record.node)) === notice) {
      return (await import("./removed-nodes.ts")).leaveCluster(components, record, stopping.signal);
    }
    const cluster = directory.clusterOf(record.node);
    if (record.state !== "member" || cluster === undefined) return;
    const { followMembers, followRotation } = await import("./follow-mesh.ts");
    // These two also run during an operation, which may be waiting for them.
    await attempt(() => followRotation(components, record, isChanging(cluster.id)));
    await attempt(() =>
      followMembers(components, cluster, { isChanging: isChanging(cluster.id), signal: stopping.signal }),
    );
    if (isChanging(cluster.id)) return;
    await attempt(() => updateLabels(components, record));
    if (record.role === "server") {
      await attempt(() => recordAgents(components, cluster));
    } else {
      const rejoin = (rejoinIfRefused ??= (await import("./refused-agent.ts")).agentRejoin(components));
      await attempt(() => rejoin(record, cluster));
    }
    renewCertificates ??= (await import("./certificate-renewal.ts")).certificateRenewal(components);
    await renewCertificates(record, cluster);
  }

  function attempt(task: () => Promise<void>): Promise<void> {
    return task().catch(warn);
  }

  function warn(error: unknown): void {
    if (!stopping.signal.aborted) logger.warn({ error }, "K3s maintenance failed and will be retried");
  }
}

/** Stops K3s, or detaches an adopted one, when this node was revoked or has left its mesh. The peer waits for that before it erases its records. */
export function clusterDeparture(components: UpkeepComponents): Service {
  const { logger, own, trust } = components;
  return {
    name: "cluster departure",
    start: async () => undefined,
    async stop() {
      const record = own.get();
      if (record === undefined || !trust.view.revocations.has(record.node)) return;
      const leaving =
        record.adopted === undefined
          ? (await import("./removed-nodes.ts")).leaveCluster(components, record)
          : (await import("../adoption/upkeep.ts")).detachNode(components);
      await leaving.catch((error: unknown) =>
        logger.error({ error }, "Failed to take this node out of its cluster"),
      );
    },
  };
}
