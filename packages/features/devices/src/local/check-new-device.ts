import { MeshError, type NodeId } from "@pi-controller/schema";
import type { DeviceCatalog } from "../catalog.ts";
import { MAX_DEVICES_PER_NODE } from "../contract/index.ts";
import type { DevicesContext } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";

interface Components extends Pick<DevicesContext, "membership" | "names"> {
  /** `self` is the node that the device is for. */
  readonly network: Pick<DevicesContext["network"], "self">;
  readonly catalog: Pick<DeviceCatalog, "all" | "entries">;
}

interface Situation {
  /** This node's devices. */
  readonly others: readonly DeviceRecord[];
  /** The node whose device of this name is about to be deleted. */
  readonly movedFrom: NodeId | undefined;
}

/** @throws MeshError ALREADY_EXISTS if the name is taken in the mesh; RESOURCE_EXHAUSTED if this node has too many devices */
export function checkNewDevice(components: Components, name: string, { movedFrom, others }: Situation): void {
  checkNameIsFree(components, name, { field: "name", movedFrom });
  if (others.length >= MAX_DEVICES_PER_NODE) {
    throw new MeshError("RESOURCE_EXHAUSTED", `A node can have at most ${MAX_DEVICES_PER_NODE} devices`);
  }
}

/** @throws MeshError ALREADY_EXISTS that names the field */
export function checkNameIsFree(
  { catalog, membership, names, network }: Components,
  name: string,
  { field, movedFrom }: { readonly field: string; readonly movedFrom?: NodeId | undefined },
): void {
  const namesakes = catalog.all().get(name) ?? [];
  const taken = namesakes.find(({ node, record }) =>
    node === network.self ? record.isMissing !== true : node !== movedFrom,
  );
  if (taken !== undefined) {
    const message = `There is already a device called ${names.nameOf(name)}, on ${membership.nameOf(taken.node)}`;
    throw new MeshError("ALREADY_EXISTS", message, { fields: [{ field, message }] });
  }
}

/**
 * A device that an earlier release has renamed keeps its first name on MQTT, so a new device of that name needs another there.
 *
 * @returns undefined if it can use its name
 */
export function freeTopicName({ catalog }: Pick<Components, "catalog">, name: string): string | undefined {
  const others = catalog.entries().filter(({ record }) => record.name !== name);
  const taken = new Set(others.map(({ record }) => record.topicName ?? record.name));
  let free = name;
  for (let count = 2; taken.has(free); count++) free = `${name.slice(0, 58).replace(/-+$/, "")}-${count}`;
  return free === name ? undefined : free;
}
