import type { OperationPlan, PlannedStep } from "@pi-controller/operations";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type { ServerCondition } from "../node-procedures.ts";
import type { ClusterMember } from "../plans/members.ts";
import type { ClusterRecord } from "../records.ts";
import type { RemovalNotice } from "../removal-notices.ts";
import type { RecoveryInput, RecoveryStep } from "./recovery-input.ts";

type Named = Pick<ClusterMember, "node" | "name" | "kubeName">;

export interface LiveServer extends Named, ServerCondition {
  /** The address that K3s is configured with. */
  readonly formerAddress: string | null;
  /** Whether an earlier recovery has stopped it, and not brought it back. */
  readonly isUnfinished: boolean;
}

export interface LostServer extends Named {
  readonly address: string | null;
  /** Absent in a dry run. */
  readonly notice?: RemovalNotice;
}

export interface RecoveryOptions {
  readonly record: ClusterRecord;
  readonly live: readonly LiveServer[];
  readonly lost: readonly LostServer[];
  /** The server whose data the user wants to keep. */
  readonly from?: NodeId | undefined;
  /** The name under which each server keeps a copy of its data. */
  readonly copy: string;
}

type Step = readonly [action: RecoveryStep, on: Named, title: string, about?: Named];

interface Course {
  /** The server that the others join. */
  readonly source: LiveServer;
  readonly steps: readonly Step[];
  readonly remarks: readonly string[];
}

const refusal = (message: string) => new MeshError("FAILED_PRECONDITION", message);
const namesOf = (servers: readonly Named[]) => servers.map(({ name }) => name).join(" and ");
const hasMoved = ({ address, formerAddress }: LiveServer) => address !== formerAddress;

/**
 * Plans getting every live server into one working etcd, at its present address. If there is no quorum to join, one server
 * first becomes etcd's only member.
 *
 * @throws MeshError FAILED_PRECONDITION if that is needless, impossible or would split the cluster; INVALID_ARGUMENT for `from`
 */
export function planRecovery(options: RecoveryOptions): OperationPlan {
  const { copy, live, lost, record } = options;
  const { disable, id, network, uid } = record;
  const healthy = live.find((server) => server.hasQuorum && server.hasData && !hasMoved(server));
  const { remarks, source, steps } =
    healthy === undefined || hasOrphanedMember(options) ? reset(options) : rejoin(options, healthy);
  const idOf = ([action, on, , about = on]: Step) => `${action}.${about.kubeName}`;
  const inputOf = ([action, on, , about = on]: Step): RecoveryInput => ({
    cluster: { id, uid },
    settings: { network, disable },
    copy,
    kubeName: about.kubeName,
    source: source.node,
    sourceAddress: source.address,
    staying: live.map(({ kubeName }) => kubeName),
    serverAddresses: [...live, ...lost].flatMap(({ address }) => address ?? []),
    notices:
      action === "confirm-outage" || action === "reset-etcd"
        ? lost.flatMap(({ notice }) => notice ?? [])
        : [],
  });
  return {
    kind: "clusters.recover",
    title: `Recover cluster ${id}`,
    subject: { type: "cluster", id },
    // One at a time, since each changes etcd's quorum.
    steps: steps.map((step, index): PlannedStep => {
      const [action, { node }, title] = step;
      const after = steps.slice(0, index).slice(-1).map(idOf);
      return { id: idOf(step), node, action: `clusters.${action}`, input: inputOf(step), title, after };
    }),
    remarks: [
      ...live.filter(hasMoved).map((it) => `${it.name} moves from ${it.formerAddress} to ${it.address}.`),
      ...remarks,
      `Before its data is changed, each server saves a copy in /var/lib/rancher/k3s/snapshots/${copy}.`,
      "Running pods and their volumes are kept. Agents follow by themselves.",
    ],
    access: { verb: "update", resource: "clusters", name: id },
    // Starting the old members again after a reset would split the cluster. Another recovery continues from any point.
    onFailure: "keep",
  };
}

/** K3s removes a member only through its Node, and admits no server while one is dead. That leaves only a reset. */
function hasOrphanedMember({ live, lost }: RecoveryOptions): boolean {
  const working = live.filter((it) => it.hasQuorum);
  return lost.length === 0 && working.length > 0 && working.every((it) => it.seesOrphanedMember);
}

function rejoin({ from, live, lost, record: { id } }: RecoveryOptions, source: LiveServer): Course {
  const outside = live.filter(
    (it) => hasMoved(it) || it.isRemoved || !it.hasData || (it.isUnfinished && !it.hasQuorum),
  );
  const late = live.filter((it) => it.isUnfinished && !outside.includes(it));
  if (lost.length > 0) {
    // etcd accepts no new member while another is down.
    throw refusal(
      `Cluster ${id} still has a quorum: start ${namesOf(lost)}, or use pictl clusters remove-node`,
    );
  }
  if (outside.length + late.length === 0) {
    throw refusal(`Cluster ${id} needs no recovery: it has a quorum, and no server has a new address`);
  }
  if (from !== undefined) throw invalidSource("must be left out while the cluster has a quorum");
  return {
    source,
    steps: [
      ...late.map(startStep),
      // All leave before any joins, for the same reason, and because two may have swapped their addresses.
      ...outside.flatMap((server): Step[] => [
        ["hold-server", server, `Keep K3s from restarting on ${server.name}`],
        ["remove-member", source, `Remove the old etcd member of ${server.name}`, server],
        stopStep(server),
      ]),
      ...outside.flatMap(joinSteps),
    ],
    remarks: ["The cluster has a quorum, so its API stays available."],
  };
}

function reset(options: RecoveryOptions): Course {
  const { live, lost, record } = options;
  if (lost.length > 0 && live.some((it) => it.hasQuorum || it.seesOtherQuorum)) {
    throw refusal(
      `Cluster ${record.id} still has a quorum, so a recovery would split it: bring ${namesOf(lost)} back into the mesh first`,
    );
  }
  const { newest, source } = chooseSource(options);
  const others = live.filter((server) => server !== source);
  const confirm: Step = ["confirm-outage", source, "Confirm that the quorum is lost"];
  return {
    source,
    steps: [
      ...(live.some((it) => it.hasQuorum) ? [] : [confirm]),
      // These would go on accepting changes that the source never gets.
      ...others.filter((it) => it.hasQuorum).map(stopStep),
      // Early, so that a full disk shows while no data has changed.
      ["copy-etcd", source, `Stop K3s on ${source.name}, and copy its data`],
      ...others.filter((it) => !it.hasQuorum).map(stopStep),
      ["reset-etcd", source, `Make ${source.name} the only member of etcd`],
      startStep(source),
      ...others.flatMap(joinSteps),
    ],
    remarks: [
      ...(hasOrphanedMember(options)
        ? ["etcd has a member that belongs to no node. Removing it takes a reset, which interrupts the API."]
        : []),
      `The cluster continues with the data on ${source.name}. Changes that never reached it are lost.`,
      ...(indexOf(newest) > indexOf(source) ? [`${newest.name} has newer data than ${source.name}.`] : []),
      ...lost.map(
        ({ name }) =>
          `${name} is down, and is removed from the cluster. If you can start it, do that first. If it returns later, it disables K3s and keeps its volumes.`,
      ),
      ...(live.length < 3
        ? ["Afterwards, add servers until there are three, so that the cluster survives the loss of one."]
        : []),
    ],
  };
}

const indexOf = ({ appliedIndex }: LiveServer) => appliedIndex ?? -1;

/** A server may have dropped out of etcd months ago, so the newest data wins. A quorum always has the newest. */
function chooseSource({ from, live, record }: RecoveryOptions): { newest: LiveServer; source: LiveServer } {
  const usable = live
    .filter((it) => it.hasData && !it.isRemoved)
    .sort((a, b) => Number(b.hasQuorum) - Number(a.hasQuorum) || indexOf(b) - indexOf(a));
  const [newest] = usable;
  if (newest === undefined) {
    throw refusal(
      `No running server has the data of cluster ${record.id}: start one, or use pictl clusters restore`,
    );
  }
  const source = from === undefined ? newest : usable.find(({ node }) => node === from);
  if (source === undefined)
    throw invalidSource(`must be a running server that has the cluster's data, such as ${newest.name}`);
  return { newest, source };
}

function invalidSource(message: string): MeshError {
  return fieldError("Invalid request: from", "from", message);
}

function stopStep(server: Named): Step {
  return ["stop-server", server, `Stop K3s on ${server.name}`];
}

function startStep(server: Named): Step {
  return ["resume-server", server, `Start K3s on ${server.name}`];
}

/** Two steps, so that a repeated start never discards the data of a member that already votes. */
function joinSteps(server: Named): Step[] {
  return [["clear-etcd", server, `Prepare ${server.name} to join etcd again`], startStep(server)];
}
