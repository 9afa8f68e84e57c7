// Follows K3s' procedure for a lost quorum. Servers keep their Nodes, and so their labels, pods and volumes.
import { withKube } from "@pi-controller/kube";
import { asStepFailure, type StepContext, StepFailure } from "@pi-controller/operations";
import { sleep } from "@pi-controller/runtime";
import { isServer } from "../kube/expel-node.ts";
import {
  deleteKubeNode,
  describeKubeFailure,
  findKubeNode,
  identityOf,
  leaveEtcd,
  listKubeNodes,
  serverProblem,
} from "../kube/kube-nodes.ts";
import type { KubeNodeRecord } from "../records.ts";
import { removalNoticesCollection } from "../removal-notices.ts";
import type { StepComponents } from "../steps/run-k3s.ts";
import { waitUntil, withKubeRetries } from "../steps/waiting.ts";
import { untilTokenAccepted } from "../tokens/rotation.ts";
import { urlOf } from "../views/api-urls.ts";
import { hasQuorum } from "./probe-api.ts";
import type { RecoveryInput, RecoveryStep } from "./recovery-input.ts";
import { rejoinToken } from "./rejoin-token.ts";

type Run = (components: StepComponents, input: RecoveryInput, context: StepContext) => Promise<void>;

/** Longer than an election, which takes up to 10 seconds with K3s' settings. */
const OUTAGE_FOR_MS = 15_000;
const LEAVE_ETCD_WITHIN_MS = 120_000;

const confirmOutage: Run = async (
  components,
  { cluster, serverAddresses, notices },
  { clock, report, signal },
) => {
  const record = components.k3s.recordOf(cluster);
  const targets = [{}, ...serverAddresses.map((address) => ({ address }))];
  report("Checking whether etcd answers");
  const untilMs = clock.monotonic() + OUTAGE_FOR_MS;
  while (clock.monotonic() < untilMs) {
    const probes = targets.map((it) => hasQuorum(components, record, { ...it, withinMs: OUTAGE_FOR_MS }));
    if ((await Promise.all(probes)).includes(true)) {
      throw new StepFailure(`Cluster ${cluster.id} has a quorum again`, { advice: "Nothing was changed." });
    }
    await sleep(clock, 1_000, signal);
  }
  // Behind a new router, the mesh takes a moment to find its nodes.
  const back = notices.find(({ node }) => components.nodes.isAlive(node));
  if (back === undefined) return;
  throw new StepFailure(`${components.nodes.nameOf(back.node)} is up again`, {
    advice:
      "Nothing was changed. If the cluster stays down, start another recovery, which will keep that server.",
  });
};

/** From now on, not even a reboot starts K3s with its old members. */
const holdServer: Run = async (components, input, { report }) => {
  await mark(components, input, "held");
  report("Keeping K3s from restarting");
  await components.host.setK3sAutoStart(false);
};

const stopServer: Run = async (components, input, context) => {
  await holdServer(components, input, context);
  await components.host.stopK3s();
};

const copyEtcd: Run = async (components, input, context) => {
  const { host, k3s } = components;
  // Not held yet, since undoing that takes writes, which a full disk refuses.
  await host.stopK3s();
  context.report("Copying etcd's data");
  try {
    await host.copyEtcd(input.copy);
  } catch (error) {
    if (k3s.recordOf(input.cluster).recovery === undefined) await host.restartK3s();
    throw asStepFailure(
      error,
      "No data was changed. Make sure that this node's disk is connected and has free space, then try again.",
    );
  }
  await holdServer(components, input, context);
};

const resetEtcd: Run = async (components, input, { report }) => {
  const { documents, host, k3s } = components;
  const { cluster, copy, notices, settings } = input;
  // K3s refuses a reset while it is configured to join another server.
  await k3s.configure(cluster, {
    settings,
    joining: null,
    token: await host.serverToken(),
    clusterInit: false,
  });
  await host.resetEtcd(copy);
  report("Recording which servers are left");
  // Not earlier: if this server's data is damaged, the lost ones have the only good copies.
  for (const notice of notices)
    await documents.mesh.collection(removalNoticesCollection).put(notice.node, notice);
  await mark(components, input, "reset");
};

const removeMember: Run = ({ host }, { kubeName }, context) =>
  withKubeRetries(host, context, (kube) =>
    waitUntil(
      context,
      LEAVE_ETCD_WITHIN_MS,
      "Make sure that the other servers are ready, then try again.",
      async () => {
        const node = await findKubeNode(kube, kubeName);
        return node === undefined || (await leaveEtcd(kube, node))
          ? undefined
          : `etcd has not removed ${kubeName}`;
      },
    ),
  );

const clearEtcd: Run = async (components, input, context) => {
  const { host, k3s } = components;
  const { cluster, copy, settings, sourceAddress } = input;
  const joining = { url: urlOf(sourceAddress), token: await rejoinToken(components, input, context) };
  // In this order, because a server with neither data nor a URL to join starts an empty cluster.
  await k3s.configure(cluster, { settings, joining, isTokenCurrent: true, clusterInit: false });
  await host.discardEtcd(copy);
  context.report("Its old data is set aside");
};

const resumeServer: Run = async (components, input, context) => {
  const { host, k3s } = components;
  const { dataIdentity, isRotatingTokens, kubeName, recovery } = k3s.recordOf(input.cluster);
  await host.setK3sAutoStart(true);
  await host.startK3s();
  if (isRotatingTokens === true)
    await untilTokenAccepted(host, "Check its log with journalctl -u k3s on this node.", context);
  const findMissing = async () =>
    (await serverProblem(host, { kubeName, network: input.settings.network })) ??
    (await missingAddress(components, k3s.recordOf(input.cluster)).catch(describeKubeFailure));
  await k3s.untilReady(context, findMissing);
  await withKubeRetries(host, context, async (kube) => {
    if (dataIdentity !== null && (await identityOf(kube)) !== dataIdentity) {
      await host.setK3sAutoStart(false);
      await host.stopK3s();
      throw new StepFailure(`The data on this node is not that of cluster ${input.cluster.id}`, {
        advice: "Recover from another server, or restore a backup.",
      });
    }
    if (recovery !== "reset") return;
    // This includes revoked servers, which the plan does not know.
    for (const { metadata } of (await listKubeNodes(kube)).filter(isServer)) {
      if (!input.staying.includes(metadata.name)) await deleteKubeNode(kube, metadata.name);
    }
  });
  await host.pruneK3sSnapshots();
  await mark(components, input, undefined);
};

/** The Node's condition may date from before the outage. K3s annotates it once the node has started again. */
async function missingAddress(
  { host }: StepComponents,
  { address, kubeName }: KubeNodeRecord,
): Promise<string | undefined> {
  const node = await withKube(host, (kube) => findKubeNode(kube, kubeName));
  const isKnown = node?.metadata.annotations?.["etcd.k3s.cattle.io/node-address"] === address;
  return isKnown ? undefined : "Kubernetes does not have this node's address yet";
}

async function mark(
  { k3s, own, publishHealth }: StepComponents,
  { cluster }: RecoveryInput,
  recovery: KubeNodeRecord["recovery"],
): Promise<void> {
  const { recovery: _, ...record } = k3s.recordOf(cluster);
  await own.put({ ...record, ...(recovery && { recovery }) });
  if (recovery === undefined) await publishHealth();
}

const STEPS: Readonly<Record<RecoveryStep, Run>> = {
  "confirm-outage": confirmOutage,
  "hold-server": holdServer,
  "stop-server": stopServer,
  "copy-etcd": copyEtcd,
  "reset-etcd": resetEtcd,
  "remove-member": removeMember,
  "clear-etcd": clearEtcd,
  "resume-server": resumeServer,
};

/** Runs one step on this server. Each can be interrupted and repeated. @throws StepFailure */
export async function runRecoveryStep(
  step: RecoveryStep,
  ...[components, input, context]: Parameters<Run>
): Promise<void> {
  await STEPS[step](components, input, context).catch((error: unknown) => {
    throw asStepFailure(error, `Fix this, then run pictl clusters recover ${input.cluster.id} again.`);
  });
}
