// Chooses the backups and the nodes for a restore.
import { K3S_VOLUMES_FOLDER } from "@pi-controller/hosts/contract";
import type { OperationPlan, PlannedStep } from "@pi-controller/operations";
import { rendezvousOrder } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { restoreData } from "../contract/backups.ts";
import type { DeploymentsComponents } from "../ports.ts";
import { type DataSet, serversOf, type VolumeSet } from "./data-sets.ts";
import type { RepositoriesPort, StoredBackup } from "./port.ts";
import { steps } from "./steps.ts";

export interface RestorePlanComponents extends Pick<DeploymentsComponents, "newId"> {
  readonly nodes: Pick<DeploymentsComponents["nodes"], "isAlive" | "nameOf">;
  readonly repositories: Pick<RepositoriesPort, "backupsOf">;
}

type Request = z.output<typeof restoreData.input>;
type Part = Pick<OperationPlan, "remarks" | "steps">;

/** Data may have been lost if less than this share of it is left, as in a rebuilt cluster. */
const REMAINING_SHARE = 0.25;

/**
 * @throws MeshError NOT_FOUND if there is no such backup; FAILED_PRECONDITION if a node is down or unsuitable, or the user has to
 * choose the backup
 */
export function planRestore(
  components: RestorePlanComponents,
  dataSets: readonly DataSet[],
  request: Request,
): Part {
  const parts = dataSets.map((dataSet): Part => {
    const backups = components.repositories.backupsOf(dataSet.name);
    if (request.backup === undefined) requireClearDefault(dataSet, backups);
    const wanted = backups.find(({ id }) => id.startsWith(request.backup?.slice(0, id.length) ?? ""));
    // After `find-backups`, the lost keeper still lists the same backups as the new one.
    const backup =
      backups.find(({ id, keeper }) => id === wanted?.id && components.nodes.isAlive(keeper)) ?? wanted;
    if (backup !== undefined) return planPart(components, dataSet, backup, request);
    const remark = `The ${dataSet.title} have no backup, and stay as they are.`;
    return { steps: [], remarks: request.backup === undefined ? [remark] : [] };
  });
  const planned = parts.flatMap((part) => part.steps);
  if (planned.length > 0) return { steps: planned, remarks: parts.flatMap(({ remarks }) => remarks) };
  throw new MeshError("NOT_FOUND", `${request.id} has no backup ${request.backup ?? "yet"}`);
}

/**
 * An app that starts afresh is backed up within minutes. Only its owner knows whether the old or the new data is wanted.
 *
 * @param backups newest first
 */
function requireClearDefault(
  { erasedIn = 0, policy, title }: DataSet,
  backups: readonly StoredBackup[],
): void {
  const [newest] = backups;
  if (newest === undefined) return;
  const predatesErasure = ({ revision }: StoredBackup): boolean =>
    revision < erasedIn && erasedIn < newest.revision;
  // Former repositories never expire, and must not raise this question for ever.
  const earlier =
    backups.find(({ id }) => id === newest.lastGood) ??
    backups
      .slice(1, policy.keep + 1)
      .find((each) => predatesErasure(each) || newest.bytes < each.bytes * REMAINING_SHARE);
  if (earlier === undefined) return;
  const doubt = predatesErasure(earlier)
    ? "was made after they were deleted"
    : "lacks much of the data of an earlier one";
  throw refusal(
    `The newest backup of the ${title} ${doubt}. Use --backup ${earlier.id} for the data from ${earlier.at}, or --backup ${newest.id} for the newest`,
  );
}

function planPart(
  components: RestorePlanComponents,
  dataSet: DataSet,
  backup: StoredBackup,
  request: Request,
): Part {
  const { newId, nodes } = components;
  const { cluster, name, title } = dataSet;
  const { at, id: snapshot, keeper, repository } = backup;
  if (!nodes.isAlive(keeper))
    throw refusal(
      `Backup ${snapshot} is on ${nodes.nameOf(keeper)}, which is down. Wait for it, or choose another backup`,
    );
  const server = serversOf(dataSet).find((node) => nodes.isAlive(node));
  if (server === undefined) throw refusal(`All servers of cluster ${cluster.id} are down`);
  const source = { name, keeper, repository, snapshot };
  const restore = { id: `restore.${name}`, title: `Restore the ${title} from ${at}`, after: [] };
  if (dataSet.kind === "objects") {
    const input = { ...source, replace: request.replaceObjects };
    const remark = request.replaceObjects
      ? `All ${title} are replaced by those in the backup.`
      : `Only missing ${title} are restored. Use --replace-objects to go back to the backup entirely.`;
    return {
      steps: [{ ...restore, node: server, action: steps.restoreObjects.name, input }],
      remarks: [remark],
    };
  }
  const { kubeName, node } = destinationOf(components, dataSet, { wanted: request.node, keeper });
  const restoreId = newId();
  const mount: PlannedStep = {
    id: `mount.${name}`,
    title: `Restart ${dataSet.spec.key} on ${kubeName} with the restored volumes`,
    node: server,
    action: steps.mountVolumes.name,
    input: { name, restoreId, kubeName },
    after: [restore.id],
  };
  const owner = dataSet.node === undefined ? "their node" : nodes.nameOf(dataSet.node);
  return {
    steps: [{ ...restore, node, action: steps.restoreVolumes.name, input: { ...source, restoreId } }, mount],
    remarks: [`The current ${title} are kept on ${owner}, in ${K3S_VOLUMES_FOLDER}.`],
  };
}

/** By default the volumes' own node. Otherwise one that does not also have the backups, if there is a choice. */
function destinationOf(
  { nodes }: RestorePlanComponents,
  { allowedNodes, cluster, name, node: current, spec }: VolumeSet,
  { keeper, wanted }: { readonly wanted: NodeId | undefined; readonly keeper: NodeId },
): { readonly node: NodeId; readonly kubeName: string } {
  const usable = cluster.nodes.filter(
    ({ kubeName, node }) => nodes.isAlive(node) && (allowedNodes?.includes(kubeName) ?? true),
  );
  const others = usable.map(({ node }) => node).filter((node) => node !== keeper);
  const order = wanted === undefined ? [current, ...rendezvousOrder(`${name}/`, others), keeper] : [wanted];
  const [chosen] = order.flatMap((node) => usable.filter((each) => each.node === node));
  if (chosen !== undefined) return chosen;
  const choices = usable.map(({ kubeName }) => kubeName).join(", ");
  throw refusal(
    choices === ""
      ? `No node of cluster ${cluster.id} that may run ${spec.key} is up`
      : `The volumes of ${spec.key} can only be restored on ${choices}`,
  );
}

function refusal(message: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", message);
}
