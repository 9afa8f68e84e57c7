import type { KubeClient } from "@pi-controller/kube";
import { type StepContext, StepFailure, stepAction } from "@pi-controller/operations";
import { sleep } from "@pi-controller/runtime";
import * as z from "zod";
import { clusterRoleSchema } from "../contract/index.ts";
import { kubeNameSchema } from "../contract/k3s-schemas.ts";
import {
  cordon,
  deleteKubeNode,
  findKubeNode,
  isReady,
  leaveEtcd,
  setUserCordon,
  uncordon,
} from "../kube/kube-nodes.ts";
import { clusterKeySchema, kubeHealthCollection } from "../records.ts";
import type { RejoinComponents } from "../recovery/prepare-rejoin.ts";
import { removalNoticeSchema, removalNoticesCollection } from "../removal-notices.ts";
import type { StepComponents } from "./run-k3s.ts";
import { waitUntil, withKubeRetries } from "./waiting.ts";

const nodeInput = z.object({ kubeName: kubeNameSchema });
const drainInput = nodeInput.extend({
  timeoutMs: z.int(),
  /** Whether pods without a controller may stay. They survive a restart of K3s, but not its removal. */
  loneMayStay: z.boolean(),
});

const LEAVE_ETCD_WITHIN_MS = 120_000;
/** Kubernetes marks a silent node as not ready after 50 seconds (`node-monitor-grace-period`). */
const NOTICED_WITHIN_MS = 120_000;

/** Cordons a node on the user's behalf, so that it stays cordoned after the operation. Runs on a server. */
export function cordonForUser({ host }: StepComponents) {
  return stepAction({
    name: "clusters.cordon",
    input: nodeInput,
    run: ({ kubeName }, context) =>
      withKubeRetries(host, context, (kube) => setUserCordon(kube, kubeName, true)),
  });
}

/** Cordons a node and evicts its pods. Runs on a server; undoing it uncordons the node. */
export function drainNode({ host }: StepComponents) {
  return stepAction({
    name: "clusters.drain",
    input: drainInput,
    run: ({ kubeName, timeoutMs, loneMayStay }, context) =>
      withKubeRetries(host, context, async (kube) => {
        const node = await findKubeNode(kube, kubeName);
        if (node === undefined) return;
        await cordon(kube, node, context.operation);
        context.report("Moving its pods to other nodes");
        const look = () => stillThere(kube, { kubeName, loneMayStay });
        const advice =
          "Check what is blocking them: usually a PodDisruptionBudget, or a lack of space on other nodes.";
        await waitUntil(context, timeoutMs, advice, look);
      }),
    undo: ({ kubeName }, context) =>
      withKubeRetries(host, context, (kube) => uncordon(kube, kubeName, context.operation)),
  });
}

async function stillThere(
  kube: KubeClient,
  { kubeName, loneMayStay }: { readonly kubeName: string; readonly loneMayStay: boolean },
): Promise<string | undefined> {
  const { evictPods } = await import("../kube/evict-pods.ts");
  const { alone, moving } = await evictPods(kube, kubeName);
  if (alone.length > 0 && !loneMayStay) {
    throw new StepFailure(`These pods would not be restarted on another node: ${listOf(alone)}`, {
      advice: "Delete them, or run them with a Deployment; then try again.",
    });
  }
  if (moving.length === 0) return undefined;
  return `These pods are still on the node: ${listOf(moving)}`;
}

function listOf(names: readonly string[]): string {
  const shown = names.slice(0, 5).join(", ");
  return names.length > 5 ? `${shown} and ${names.length - 5} more` : shown;
}

/** Uncordons a node that this operation has drained. */
export function undrainNode({ host }: StepComponents) {
  return stepAction({
    name: "clusters.undrain",
    input: nodeInput.extend({
      /** The node is shutting down. It is uncordoned for its next boot, once no pod would be scheduled on it before that. */
      afterShutdown: z.boolean().optional(),
    }),
    run: ({ afterShutdown, kubeName }, context) =>
      withKubeRetries(host, context, async (kube) => {
        if (afterShutdown === true) await waitUntilNotReady(kube, kubeName, context);
        await uncordon(kube, kubeName, context.operation);
      }),
  });
}

/** Gives up without an error, because the node may have been switched on again at once. */
async function waitUntilNotReady(kube: KubeClient, kubeName: string, context: StepContext): Promise<void> {
  const { clock, report, signal } = context;
  report("Waiting for Kubernetes to detect that the node is down");
  const deadlineMs = clock.monotonic() + NOTICED_WITHIN_MS;
  while (clock.monotonic() < deadlineMs) {
    const node = await findKubeNode(kube, kubeName);
    if (node === undefined || !isReady(node)) return;
    await sleep(clock, 1_000, signal);
  }
}

/**
 * Keeps this server from rejoining etcd while it is being removed. K3s exits when its etcd member is removed, and joins as
 * a new member at its next start. Uninstalling it then would leave an unreachable voting member, which a cluster of two
 * does not survive.
 */
export function retireServer(components: RejoinComponents) {
  const { host } = components;
  return stepAction({
    name: "clusters.retire-server",
    input: z.object({}),
    run: () => host.setK3sAutoStart(false),
    async undo() {
      // A later step may have uninstalled it.
      if ((await host.k3s()).role === null) return;
      await host.setK3sAutoStart(true);
      if ((await host.inspectEtcdFiles()).isRemoved)
        await (await import("../recovery/prepare-rejoin.ts")).prepareRejoin(components);
      await host.startK3s();
    },
  });
}

/** Removes a node from etcd, and then from Kubernetes. Runs on another server. */
export function forgetNode({ documents, host }: StepComponents) {
  return stepAction({
    name: "clusters.forget-node",
    input: nodeInput.extend({ role: clusterRoleSchema, notice: removalNoticeSchema.optional() }),
    run: ({ kubeName, notice, role }, context) =>
      withKubeRetries(host, context, async (kube) => {
        const advice = "Make sure that the other servers are ready, then try again.";
        await waitUntil(context, LEAVE_ETCD_WITHIN_MS, advice, async () => {
          const node = await findKubeNode(kube, kubeName);
          const isOut = role === "agent" || node === undefined || (await leaveEtcd(kube, node));
          return isOut ? undefined : `etcd has not removed ${kubeName}`;
        });
        await deleteKubeNode(kube, kubeName);
        if (notice === undefined) return;
        await documents.mesh.collection(removalNoticesCollection).put(notice.node, notice);
      }),
  });
}

/** Removes K3s from this machine, which then belongs to no cluster. Volumes stay unless the user asked to delete them. */
export function removeNode({ documents, host, nodes, own }: StepComponents) {
  return stepAction({
    name: "clusters.remove",
    input: z.object({ cluster: clusterKeySchema, deleteVolumes: z.boolean().optional() }),
    isDone: async ({ cluster }) => own.get(cluster) === undefined,
    async run({ deleteVolumes }, context) {
      context.report("Removing K3s");
      await host.removeK3s();
      if (deleteVolumes === true) await host.deleteK3sVolumes();
      await documents.own.collection(kubeHealthCollection).delete(nodes.self);
      await own.delete();
    },
    undo: async () => ({
      stays: `K3s is not installed again on ${nodes.nameOf(nodes.self)}: repeat this change, or add the node anew`,
    }),
  });
}
