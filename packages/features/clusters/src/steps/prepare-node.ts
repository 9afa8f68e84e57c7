import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { type StepContext, StepFailure, stepAction } from "@pi-controller/operations";
import { sleep } from "@pi-controller/runtime";
import { MeshError, nodeIdSchema, nodeNameSchema, volumesDiskOf } from "@pi-controller/schema";
import * as z from "zod";
import { clusterRoleSchema } from "../contract/index.ts";
import { interfaceNameSchema } from "../contract/k3s-schemas.ts";
import { type ClusterKey, clusterKeySchema, clustersCollection, type KubeNodeRecord } from "../records.ts";
import { findRemovalNotice } from "../removal-notices.ts";
import { explainFiles, type StepComponents } from "./run-k3s.ts";

/** A Pi reboots within a minute, but checking a large disk takes longer. */
const REBOOT_WITHIN_MS = 600_000;

/** The action whose input names a node's cluster and role. */
export const PREPARE = "clusters.prepare";

const inputSchema = z.object({
  cluster: clusterKeySchema,
  kubeName: nodeNameSchema,
  role: clusterRoleSchema,
  reason: z.string().max(300),
  interface: interfaceNameSchema.optional(),
  /** The K3s version. */
  version: z.string(),
  /** Nodes whose clocks were right when the plan was made. */
  timeFrom: z.array(nodeIdSchema).max(3),
});

/** Records the node's membership, and fixes whatever would keep K3s from running. */
export function prepareNode({ boardOf, clock, documents, host, nodes, own }: StepComponents) {
  return stepAction({
    name: PREPARE,
    input: inputSchema,
    // After a reboot for the memory cgroup the clock may be wrong again, so `run` repeats every check.
    async run({ cluster, timeFrom, ...member }, context) {
      const stored = own.get();
      const before = stored && findRemovalNotice(documents, stored) === undefined ? stored : undefined;
      // The node was added twice, before the first addition had replicated. Preparing it again would delete its data.
      if (before?.state === "member" && before.cluster.uid === cluster.uid) return;
      if (before?.state === "member" && before.cluster.id !== cluster.id && isKnown(before.cluster)) {
        throw new StepFailure(`${nodes.nameOf(nodes.self)} is already in cluster ${before.cluster.id}`, {
          advice: "Remove it from that cluster first.",
        });
      }
      const hasRebooted = before?.addedBy === context.operation && before.hasRebooted === true;
      const beforeReboot = hasRebooted ? before : undefined;
      const { checkMachine } = await import("./check-machine.ts");
      const { facts, isClockBehind, nowMs } = await checkMachine(
        { clock, host },
        { ...member, timeFrom, beforeReboot },
        context,
      );
      if (facts.k3s.state !== "removed") {
        context.report("Removing leftovers of an earlier cluster");
        await host.removeK3s();
      }
      const { type, syncMs } = facts.disk;
      // A disk is busy right after a reboot, so the earlier measurement is the better one.
      const dataDisk = beforeReboot?.dataDisk ?? {
        type,
        syncMs,
        bytes: volumesDiskOf(boardOf(nodes.self)?.storage)?.bytes ?? null,
      };
      const record: Omit<KubeNodeRecord, "node"> = {
        ...member,
        cluster,
        address: null,
        state: "joining",
        simulated: facts.simulated,
        tlsNames: [],
        dataIdentity: null,
        dataDisk,
        addedBy: context.operation,
        hasRebooted,
      };
      await own.put(record);
      if (isClockBehind) await host.setClock(nowMs);
      if (facts.memoryCgroup === "off") await turnOnMemoryCgroup(record, context);
    },
    async undo({ cluster }) {
      if (own.get(cluster) === undefined) return;
      await host.removeK3s();
      await own.delete();
    },
  });

  /** Reboots at most once per operation. @throws StepFailure when that did not help */
  async function turnOnMemoryCgroup(
    record: Omit<KubeNodeRecord, "node">,
    context: StepContext,
  ): Promise<void> {
    if (record.hasRebooted) throw memoryCgroupStillOff();
    const { rebootNeeded } = await host.enableMemoryCgroup();
    if (!rebootNeeded) return;
    context.report("Restarting the node to turn on the memory cgroup");
    await own.put({ ...record, hasRebooted: true });
    await host.reboot().catch(async (error: unknown) => {
      // A restart that was refused does not count. Other errors may come from the restart itself.
      if (error instanceof MeshError && error.code === "FAILED_PRECONDITION") await own.put(record);
      throw error;
    });
    // The reboot ends this process, and the step runs again when the node is back. Only a simulated one leaves it running.
    for (let waitedMs = 0; waitedMs < REBOOT_WITHIN_MS; waitedMs += 1_000) {
      if ((await host.facts()).memoryCgroup === "on") return;
      await sleep(clock, 1_000, context.signal);
    }
    throw memoryCgroupStillOff();
  }

  /** A cluster that was deleted while this node was offline no longer counts. */
  function isKnown({ id, uid }: ClusterKey): boolean {
    return documents.mesh.collection(clustersCollection).get(id)?.uid === uid;
  }
}

function memoryCgroupStillOff(): StepFailure {
  return new StepFailure("The memory cgroup is still off after it was turned on and the node restarted", {
    advice:
      "Check /proc/cmdline on the node. If cgroup_enable=memory is missing, the node is not booting with the cmdline.txt in /boot/firmware: " +
      "add it to the first line of the one that it uses. Remove any cgroup_disable=memory after it. Then restart the node and try again.",
  });
}

/** Fetches the K3s files to this node ahead of time, from another node or from the internet. */
export function fetchFiles({ host, k3s, releases }: StepComponents) {
  return stepAction({
    name: "clusters.fetch",
    input: z.object({
      version: k3sVersionSchema,
      /** If given, the files are also installed for this cluster, which the node must be prepared for. */
      install: clusterKeySchema.optional(),
    }),
    isDone: async ({ version, install }) =>
      install === undefined
        ? releases.has(version, (await host.facts()).architecture)
        : (await host.k3s()).version === version,
    async run({ version, install }, context) {
      const { architecture } = await host.facts();
      let totalBytes: number | undefined;
      const options = {
        signal: context.signal,
        onSize: (bytes: number) => {
          totalBytes = bytes;
        },
        onProgress: (doneBytes: number) =>
          context.report(
            `Copying K3s ${version}: ${Math.round(doneBytes / 1_000_000)} MB`,
            totalBytes === undefined ? undefined : Math.min(1, doneBytes / totalBytes),
          ),
      };
      await releases.provide(version, architecture, options).catch(explainFiles);
      if (install === undefined) return;
      k3s.recordOf(install);
      await k3s.install(version, context);
    },
  });
}
