import type { OperationPlan, PlannedStep } from "@pi-controller/operations";
import { zonedTimeText } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { PlannedNode } from "../contract/index.ts";
import type { SavedCluster } from "../ports.ts";
import type { ClusterRecord } from "../records.ts";
import { CREATE } from "../steps/change-record.ts";
import { INSTALL_KEEPALIVED, SET_VIRTUAL_ADDRESS } from "../steps/virtual-address.ts";
import type { Candidate } from "../survey/choose-roles.ts";
import { type ClusterMember, remarksOnServers, serversOf } from "./members.ts";
import { enterStep, type Founding, foundingSteps, removalSteps } from "./shared-steps.ts";

export interface CreationPlanOptions extends Founding {
  /** The record that a failed creation left under this name. */
  readonly leftOver?: ClusterRecord | undefined;
  readonly architectures: ReadonlySet<Candidate["facts"]["architecture"]>;
  /** The address that the mesh gets with this cluster. */
  readonly virtualAddress?: ChosenAddress | undefined;
}

export interface ChosenAddress {
  readonly address: string;
  /** From `VirtualAddressSetup.sign`; empty in a dry run. Omitted if the mesh has the address already, so that a failure leaves it. */
  readonly choice?: string;
}

export function planCreation(options: CreationPlanOptions): OperationPlan {
  const { record, leftOver, nodes, architectures, virtualAddress } = options;
  const { id, network, template } = record;
  const first = nodes.find(({ role }) => role === "server") as PlannedNode;
  const forAddress = virtualAddress === undefined ? [] : addressSteps(virtualAddress, nodes, first);
  return {
    kind: CREATE,
    title: `Create cluster ${id}`,
    subject: { type: "cluster", id },
    steps: [
      // These come first, so that a server without the internet fails before anything else has changed.
      ...forAddress,
      enterStep(
        first,
        { record, ...(leftOver === undefined ? {} : { replaces: leftOver.uid }) },
        forAddress.map((step) => step.id),
      ),
      ...foundingSteps(options, first, {
        id: `start.${first.kubeName}`,
        action: "clusters.start",
        input: {},
        title: `Start Kubernetes on ${first.name}`,
      }),
    ],
    remarks: [
      ...remarksOnServers(nodes.filter(({ role }) => role === "server").length, nodes.length),
      ...(virtualAddress === undefined
        ? []
        : [
            `The mesh gets the virtual address ${virtualAddress.address}, which stays if you delete the cluster. Servers without keepalived need the internet or a Debian mirror to install it. Then download the kubeconfig with failover.`,
          ]),
      ...(architectures.size > 1 ? [MIXED_ARCHITECTURES] : []),
      ...(template === undefined ? [] : [`The cluster gets the template ${template.name}.`]),
      ...(network.flannelBackend === "none" ? [NO_NETWORK] : []),
    ],
    access: { verb: "create", resource: "clusters" },
    onFailure: "undo",
  };
}

function addressSteps(
  { address, choice }: ChosenAddress,
  nodes: readonly PlannedNode[],
  first: PlannedNode,
): PlannedStep[] {
  const installs = nodes.filter(({ role }) => role === "server").map(keepalivedStep);
  if (choice === undefined) return installs;
  const setting: PlannedStep = {
    id: "address",
    node: first.node,
    action: SET_VIRTUAL_ADDRESS,
    input: { choice },
    title: `Set the virtual address ${address}`,
    after: installs.map((step) => step.id),
  };
  return [...installs, setting];
}

function keepalivedStep({ kubeName, name, node }: PlannedNode): PlannedStep {
  const title = `Install keepalived on ${name}`;
  return { id: `keepalived.${kubeName}`, node, action: INSTALL_KEEPALIVED, input: {}, title, after: [] };
}

const MIXED_ARCHITECTURES =
  "The nodes have different processors: use images for both arm64 and amd64, or select nodes by the label kubernetes.io/arch.";
const NO_NETWORK =
  "The nodes are not ready, and pods do not start, until your own network is installed, by a template's manifest or by you.";

/** `record` describes the cluster after the restore. */
export interface RestorePlanOptions extends Founding {
  /** The mesh's time zone, for the times in the plan's text. */
  readonly timeZone?: string | undefined;
  /** The cluster's current record; undefined if it was deleted. */
  readonly former: ClusterRecord | undefined;
  /** The nodes that are still in the cluster. */
  readonly members: readonly ClusterMember[];
  /** The server that gets the data. */
  readonly first: PlannedNode;
  readonly saved: Pick<SavedCluster, "id" | "madeAt">;
}

/**
 * Plans a restore. It checks the backup before removing anything, and removes the rest of the old cluster before starting anything,
 * so that two copies never run at once.
 *
 * @throws MeshError FAILED_PRECONDITION while one of the cluster's servers is offline and may still be running
 */
export function planRestore(options: RestorePlanOptions): OperationPlan {
  const { first, former, members, nodes, record, saved } = options;
  const { id, uid } = record;
  const away = serversOf(members).filter(({ isAlive }) => !isAlive);
  if (away.length > 0) {
    const names = away.map(({ name }) => name).join(", ");
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${names} is down, and may still have cluster ${id} installed: turn it on, or remove it from the mesh if it is permanently gone`,
      { reason: "NODE_DOWN" },
    );
  }
  const check: PlannedStep = {
    id: "check",
    node: first.node,
    action: "clusters.check-backup",
    input: { cluster: id, backup: saved.id },
    title: `Check the backup of ${id} on ${first.name}`,
    after: [],
  };
  const present = members.filter(({ isAlive }) => isAlive);
  const cluster = { id, uid: former?.uid ?? uid };
  const removals = removalSteps(present, { cluster, deleteVolumes: false }, ["check"]);
  const entering = { record, ...(former === undefined ? {} : { replaces: former.uid, former }) };
  return {
    kind: "clusters.restore",
    title: `Restore cluster ${id}`,
    subject: { type: "cluster", id },
    steps: [
      check,
      ...removals,
      enterStep(first, entering, ["check", ...removals.map((step) => step.id)]),
      ...foundingSteps(options, first, {
        id: `restore.${first.kubeName}`,
        action: "clusters.restore",
        input: { backup: saved.id },
        title: `Restore the data of ${id} on ${first.name}`,
      }),
    ],
    remarks: [
      `The cluster will be restored to its state on ${zonedTimeText(saved.madeAt, options.timeZone)}.`,
      ...(present.length === 0
        ? []
        : [
            `All changes since then will be lost. The cluster is first removed from ${present.length === 1 ? present[0]?.name : `${present.length} nodes`}.`,
          ]),
      `The backup brings back its tokens. If you have replaced them since, or a server was stolen, run pictl clusters rotate-tokens ${id} afterwards.`,
      "Pods keep their current files if the node that stores them is in the restored cluster. Otherwise use pictl clusters volumes restore.",
      ...remarksOnServers(nodes.filter(({ role }) => role === "server").length, nodes.length),
    ],
    access:
      present.length === 0
        ? { verb: "create", resource: "clusters" }
        : { verb: "delete", resource: "clusters", name: id },
    onFailure: "undo",
  };
}
