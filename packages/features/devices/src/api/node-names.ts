// A node's sensor has the node's name, and yields it to an added device. See "Names" in the README.
import { nameOf } from "@pi-controller/device-model";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { refersTo } from "../references.ts";
import type { EditComponents } from "./components.ts";

export interface NodeRename {
  readonly node: NodeId;
  readonly name: string;
  /** Whether a node had the name whose rules may yet be restored. */
  readonly isOfLostNode: boolean;
}

/**
 * Lets a node's sensor keep its id under the name that the node is about to get. A sensor that nothing has read needs no record,
 * and gets the id that the new name stands for.
 *
 * @throws MeshError as `devices.rename`
 */
export async function keepNodeSensor(
  components: EditComponents,
  { isOfLostNode, name, node }: NodeRename,
  call: CallContext,
): Promise<void> {
  const { catalog, deviceNames } = components;
  const isRead = (id: string) =>
    deviceNames?.nodeSensors().has(id) || resourcesUsing(components, id).length > 0;
  const own = [...catalog.nodeDevices().values()].find((info) => info.node === node && isRead(info.name));
  if (own === undefined) return;
  const [next = own] = catalog.nodeDevicesIfNamed(node, name);
  // Two ids cannot have one name. So if both are read, the node's sensor keeps its old name, and the node has two.
  const shown = isOfLostNode || isRead(next.name) ? own : next;
  await deviceNames?.rename({ device: own.name, name: nameOf(shown), node }, call);
}

/** Warns if a new device has taken the id of this node's sensor, and that id is in use. */
export function takenNameWarnings(components: EditComponents, id: string, node: NodeId): string[] {
  const { catalog, names } = components;
  const users = resourcesUsing(components, id);
  const sensor = [...catalog.nodeDevices().values()].find((info) => info.node === node);
  if (users.length === 0 || sensor === undefined) return [];
  const advice = `Where they should read the node, write ${nameOf(sensor)}`;
  return [`${names.nameOf(id)} is also a node. These now use the new device: ${users.join(", ")}. ${advice}`];
}

/** Such as `rules` and `views`. */
export function resourcesUsing({ catalog, otherUses, rules }: EditComponents, id: string): string[] {
  const uses = {
    devices: catalog.entries().some(({ record }) => refersTo(record.settings, id)),
    rules: rules?.references().some(({ devices }) => devices.includes(id)),
    ...otherUses?.(id),
  };
  return Object.entries(uses).flatMap(([resource, isUsing]) => (isUsing === true ? resource : []));
}
