import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { type StepContext, StepFailure, stepAction } from "@pi-controller/operations";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterKeySchema, findCluster, kubeHealthCollection } from "../records.ts";
import { compareVersions, isSameMinor, waysOutOfUpgrade } from "../survey/k3s-version.ts";
import type { StepComponents } from "./run-k3s.ts";

const inputSchema = z.object({
  cluster: clusterKeySchema,
  /** The version when the upgrade was planned. If the new one does not become ready, the node returns to it if it can. */
  from: k3sVersionSchema,
  to: k3sVersionSchema,
  /** The other servers. */
  servers: z.array(nodeIdSchema),
  /** The snapshot from before the upgrade. Going back takes none. */
  snapshot: z.object({ name: z.string(), node: nodeIdSchema }).optional(),
});

type Snapshot = NonNullable<z.infer<typeof inputSchema>["snapshot"]>;

const GATE_ADVICE = "Nothing was changed on this node. Fix that server, then start the upgrade again.";

/** Installs another version of K3s on this node. Its pods keep running. */
export function upgradeNode({ documents, host, k3s, nodes, publishHealth }: StepComponents) {
  return stepAction({
    name: "clusters.upgrade",
    input: inputSchema,
    async run({ cluster, from, to, servers, snapshot }, context) {
      const record = k3s.recordOf(cluster);
      const missing = (version: string) => k3s.checkNode(record, version, servers, context);
      // After an interruption between installing and restarting, the old version is still running.
      const isOn = (await k3s.isStarted(to)) && (await missing(to)) === undefined;
      if (!isOn) {
        if (record.role === "server") await k3s.untilServersReady(cluster, servers, GATE_ADVICE, context);
        await change(to, context);
      }
      try {
        await k3s.untilReady(context, () => missing(to));
      } catch (error) {
        if (!(error instanceof StepFailure) || from === to) throw error;
        if (record.role === "server" && !isSameMinor(from, to) && snapshot !== undefined)
          throw downgradeFailure({ from, to, snapshot }, error);
        await goBack(from, () => missing(from), error, context);
      }
    },
    async undo({ cluster, from, to }) {
      const { version } = await host.k3s();
      // The cluster's problems and the next plan need this node's version, and the next check may be two minutes away.
      if (documents.own.collection(kubeHealthCollection).get(nodes.self)?.version !== version)
        await publishHealth();
      if (from === to || version !== to) return undefined;
      const stays = `Nodes that have got K3s ${to} keep it`;
      const current = findCluster(documents.mesh, cluster)?.version ?? to;
      const isAhead = compareVersions(to, current) > 0;
      return { stays: isAhead ? `${stays}. ${waysOutOfUpgrade(cluster.id, current, to)}` : stays };
    },
  });

  async function change(version: string, context: StepContext): Promise<void> {
    await k3s.install(version, context);
    context.report(`Restarting K3s with ${version}`);
    await host.stopK3s();
    await host.startK3s();
  }

  /** A newer minor version may have changed the cluster's data, so an older server must not run on it ("Rolling Back K3s"). */
  function downgradeFailure(
    { from, to, snapshot }: { readonly from: string; readonly to: string; readonly snapshot: Snapshot },
    problem: StepFailure,
  ): StepFailure {
    const saved = `the snapshot ${snapshot.name} on ${nodes.nameOf(snapshot.node)}`;
    return new StepFailure(
      `${problem.message}. This server stays on ${to}, which may have changed the data`,
      {
        advice: `Fix the cause and run the upgrade again. Rolling back to ${from} requires the earlier data: restore a backup of the cluster, or ${saved}.`,
      },
    );
  }

  async function goBack(
    from: string,
    missing: () => Promise<string | undefined>,
    problem: StepFailure,
    context: StepContext,
  ): Promise<never> {
    context.report(`Rolling back to ${from}`);
    try {
      await change(from, context);
      await k3s.untilReady(context, missing);
    } catch (error) {
      context.signal.throwIfAborted();
      context.logger.warn({ error }, "Failed to roll a node back to its previous version");
      throw new StepFailure(`${problem.message}. The rollback to ${from} also failed`, {
        advice: problem.advice ?? "Check the K3s log on this node.",
      });
    }
    throw new StepFailure(`${problem.message}. This node was rolled back to ${from}`, {
      advice:
        "Nodes that were already upgraded keep the new version, which is compatible with the old one. Try again later.",
    });
  }
}
