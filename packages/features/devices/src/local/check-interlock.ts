import { fieldError, type NodeId } from "@pi-controller/schema";
import type { DeviceCatalog } from "../catalog.ts";
import type { DevicesContext } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";

interface Components extends Pick<DevicesContext, "membership" | "names"> {
  /** `self` is the node that the device is for. */
  readonly network: Pick<DevicesContext["network"], "self">;
  readonly catalog: Pick<DeviceCatalog, "all">;
}

interface Options {
  /** This node's other devices. */
  readonly others: readonly DeviceRecord[];
  /** The node that the device comes from. The rest of its interlock can only follow one by one. */
  readonly movedFrom: NodeId | undefined;
}

type Named = Pick<DeviceRecord, "name" | "settings">;

/** Applies `checkInterlockAmong` to a device of this node. */
export function checkInterlock(
  { catalog, membership, names, network }: Components,
  { settings }: Pick<DeviceRecord, "settings">,
  { movedFrom, others }: Options,
): void {
  if (settings.interlock === undefined) return;
  const elsewhere = [...catalog.all().values()]
    .flat()
    .filter(({ node }) => ![network.self, movedFrom].includes(node))
    .map(({ node, record }) => ({ ...record, nodeName: membership.nameOf(node) }));
  const withName = <Device extends Named>(each: Device) => ({ ...each, name: names.nameOf(each.name) });
  checkInterlockAmong(settings, others.map(withName), elsewhere.map(withName));
}

/**
 * Refuses an interlock that would not give the protection that it appears to.
 *
 * @param others the other devices of the same node
 * @param elsewhere the devices of other nodes
 * @throws MeshError INVALID_ARGUMENT that names the field
 */
export function checkInterlockAmong(
  { afterRestart, interlock }: DeviceRecord["settings"],
  others: readonly Named[],
  elsewhere: readonly (Named & { readonly nodeName: string })[],
): void {
  if (interlock === undefined) return;
  const partners = others.filter(({ settings }) => settings.interlock === interlock);
  const rival = partners.find(({ settings }) => settings.afterRestart === "on");
  if (afterRestart === "on" && rival !== undefined) {
    const message = `only one output of an interlock can switch on after a restart, and ${rival.name} already does`;
    throw fieldError("Invalid device", "afterRestart", message);
  }
  const remote = elsewhere.find(({ settings }) => settings.interlock === interlock);
  if (partners.length > 0 || remote === undefined) return;
  const message = `${remote.name} on ${remote.nodeName} is in the interlock ${interlock}, and an interlock cannot span nodes`;
  throw fieldError("Invalid device", "interlock", message);
}
