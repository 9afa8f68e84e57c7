// Works out which ids read which nodes.
import { type DeviceInfo, type DeviceNames, nodeDeviceOf, nodeDevicesOf } from "@pi-controller/device-model";
import type { NodeId } from "@pi-controller/schema";

export interface SensorFacts {
  /** Of several members with one name, the first gets it. */
  readonly nodes: readonly { readonly id: NodeId; readonly name: string }[];
  readonly names: Pick<DeviceNames, "idOf" | "nameOf">;
  /** The ids of the added devices. */
  readonly devices: Pick<ReadonlySet<string>, "has">;
  /** See `EditableNames.nodeSensors`. */
  readonly signed: ReadonlyMap<string, NodeId>;
}

/**
 * A node is read by the id that its name stands for, and by each id that a user has signed for it. That is one id, except during
 * a rename, or if the node has taken over another's name.
 */
export function nodeSensors({ devices, names, nodes, signed }: SensorFacts): Map<string, DeviceInfo> {
  const kept = [...signed].flatMap(([id, owner]) => {
    const node = nodes.find((each) => each.id === owner);
    return node === undefined || devices.has(id) ? [] : nodeDeviceOf(node, names.nameOf(id));
  });
  // A device that gives up the node's name keeps it as its id, so its rename does not change the sensor.
  const isTaken = (name: string, node: NodeId) =>
    devices.has(name) ||
    devices.has(names.idOf(name)) ||
    kept.some((each) => each.name === name && each.node !== node);
  return new Map(
    [...nodeDevicesOf(nodes, isTaken).values(), ...kept].map((info) => {
      const id = names.idOf(info.name);
      return [id, id === info.name ? info : { ...info, name: id, renamedTo: info.name }];
    }),
  );
}
