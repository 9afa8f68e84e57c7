import { batchesOf, concurrently, inBatches, type OperationPlan, type Step } from "@pi-controller/operations";
import { MeshError } from "@pi-controller/schema";
import type { ClusterRecord } from "../records.ts";
import { checkUpgrade, compareVersions, isSameMinor } from "../survey/k3s-version.ts";
import { type ClusterMember, serversOf } from "./members.ts";
import { drainStep, fetchStep, snapshotStep } from "./shared-steps.ts";

export interface UpgradePlanOptions {
  readonly record: ClusterRecord;
  readonly members: readonly ClusterMember[];
  readonly to: string;
  readonly snapshot: string;
}

const DRAIN_WITHIN_MS = 10 * 60_000;
/** The share of agents that may be down at the same time. */
const AGENTS_AT_A_TIME = 1 / 5;

/**
 * Plans upgrading servers one at a time, then agents in small batches, as Kubernetes requires. Each step waits for a healthy
 * cluster. If one fails, the operation stops and the remaining nodes stay unchanged.
 *
 * @throws MeshError FAILED_PRECONDITION if a server is offline, or the version is not a valid next one
 */
export function planUpgrade({ record, members, to, snapshot }: UpgradePlanOptions): OperationPlan {
  const { id, uid, version } = record;
  checkUpgrade(version, to);
  const servers = serversOf(members);
  const missing = servers.find(({ isAlive }) => !isAlive);
  const [first] = servers;
  if (missing !== undefined || first === undefined) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The server ${missing?.name ?? ""} of cluster ${id} is down: an upgrade needs all servers`,
      { reason: "NODE_DOWN" },
    );
  }
  const present = members.filter(({ isAlive }) => isAlive);
  const ahead = nodesAhead(present, to);
  if (to === version && ahead.length > 0) return planReturn(record, servers, ahead);
  const outdated = present.filter((member) => member.version !== to);
  // After a failed upgrade, the last node may have kept the new version. The steps then only check that all servers are ready.
  const behind = outdated.length === 0 && version !== to ? servers : outdated;
  if (behind.length === 0) {
    throw new MeshError("FAILED_PRECONDITION", `All running nodes of cluster ${id} are already on ${to}`);
  }
  const saved = { name: snapshot, node: first.node };
  const agents = behind.filter(({ role }) => role === "agent");
  const batches = batchesOf([...serversOf(behind), ...agents], {
    batchSize: Math.floor(agents.length * AGENTS_AT_A_TIME),
    isAlone: (member) => !agents.includes(member),
  });
  const note = {
    id: "note",
    node: first.node,
    action: "clusters.note",
    input: { cluster: { id, uid }, version: to },
    title: `Record that ${id} runs ${to}`,
  };
  const steps = inBatches([
    concurrently(behind.map((member) => fetchStep(member, to, []))),
    [[snapshotStep(id, first, snapshot, [])]],
    ...batches.map((batch) => batch.map(nodeSteps)),
    [[note]],
  ]);
  return {
    kind: "clusters.upgrade",
    title: `Upgrade cluster ${id} to ${to}`,
    subject: { type: "cluster", id },
    steps,
    remarks: upgradeRemarks({ record, members, to, snapshot }, first),
    access: { verb: "update", resource: "clusters", name: id },
    // Undoing only uncordons. Upgraded nodes keep the new version.
    onFailure: "undo",
  };

  function nodeSteps(member: ClusterMember): readonly Step[] {
    const { node, name, kubeName } = member;
    const others = servers.filter((it) => it.node !== node);
    const helper = others[0] ?? member;
    const input = {
      cluster: { id, uid },
      from: member.version ?? version,
      to,
      servers: others.map((it) => it.node),
      snapshot: saved,
    };
    const change: Step = {
      id: `upgrade.${kubeName}`,
      node,
      action: "clusters.upgrade",
      input,
      title: `Upgrade ${name} to ${to}`,
    };
    // A patch upgrade leaves pods running while K3s restarts, and a single node has nowhere to move them.
    if (present.length === 1 || isSameMinor(input.from, to)) return [change];
    return [
      drainStep(member, helper, { timeoutMs: DRAIN_WITHIN_MS, loneMayStay: true }, []),
      change,
      {
        id: `undrain.${kubeName}`,
        node: helper.node,
        action: "clusters.undrain",
        input: { kubeName },
        title: `Allow pods on ${name} again`,
      },
    ];
  }
}

/** The nodes that an unfinished upgrade has taken past a version. @throws MeshError FAILED_PRECONDITION if a server cannot return */
function nodesAhead(members: readonly ClusterMember[], to: string): readonly ClusterMember[] {
  const ahead = members.filter(({ version }) => version !== null && compareVersions(version, to) > 0);
  const stuck = serversOf(ahead).find(({ version }) => !isSameMinor(version ?? to, to));
  if (stuck === undefined) return ahead;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The server ${stuck.name} has K3s ${stuck.version}, which may have changed the data, so it cannot return to ${to}: finish that upgrade, or restore a backup of the cluster`,
  );
}

/**
 * Plans taking back an unfinished upgrade, in reverse order: the last node that it reached may be broken, and no server restarts
 * while another is down. It takes no snapshot, which a broken server could not make.
 */
function planReturn(
  { id, uid, version }: ClusterRecord,
  servers: readonly ClusterMember[],
  ahead: readonly ClusterMember[],
): OperationPlan {
  const fetches = ahead.map((member) => fetchStep(member, version, []));
  const changes = ahead.toReversed().map(({ kubeName, name, node, version: from }): Step => {
    const others = servers.map((server) => server.node).filter((server) => server !== node);
    return {
      id: `upgrade.${kubeName}`,
      node,
      action: "clusters.upgrade",
      input: { cluster: { id, uid }, from, to: version, servers: others },
      title: `Return ${name} to ${version}`,
    };
  });
  return {
    kind: "clusters.upgrade",
    title: `Return cluster ${id} to ${version}`,
    subject: { type: "cluster", id },
    steps: inBatches([concurrently(fetches), [changes]]),
    remarks: [
      "This takes back an unfinished upgrade. Pods keep running, and the cluster keeps its current data.",
    ],
    access: { verb: "update", resource: "clusters", name: id },
    onFailure: "undo",
  };
}

/** Remarks for the user to read before confirming the plan. @param first the server that takes the snapshot */
function upgradeRemarks(
  { record: { version }, members, to, snapshot }: UpgradePlanOptions,
  first: ClusterMember,
): string[] {
  const away = members.filter(({ isAlive }) => !isAlive).map(({ name }) => name);
  return [
    `The data of the cluster is backed up first, as ${snapshot} on ${first.name}.`,
    ...(isSameMinor(version, to)
      ? []
      : [`A server that fails on ${to} cannot be rolled back automatically: its data has to be restored.`]),
    ...(serversOf(members).length === 1
      ? ["Its API is unavailable for about a minute while its only server restarts."]
      : []),
    ...(away.length === 0
      ? []
      : [`Down: ${away.join(", ")}. Run the upgrade again when they are back: it only changes those nodes.`]),
  ];
}
