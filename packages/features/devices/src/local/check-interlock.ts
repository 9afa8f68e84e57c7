import { fieldError, type NodeId } from "@pi-controller/schema";
import type { DeviceCatalog } from "../catalog.ts";
import type { DevicesContext } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";

interface Components extends Pick<DevicesContext, "membership" | "network"> {
  readonly catalog: Pick<DeviceCatalog, "all">;
}

interface Options {
  /** This node's other devices. */
  readonly others: readonly DeviceRecord[];
  /** The node that the device comes from. The rest of its interlock can only follow one by one. */
  readonly movedFrom: NodeId | undefined;
}

/** Refuses an interlock that could not do what it seems to. @throws MeshError INVALID_ARGUMENT that names the field */
export function checkInterlock(
  { catalog, membership, network }: Components,
  { settings: { afterRestart, interlock } }: DeviceRecord,
  { movedFrom, others }: Options,
): void {
  if (interlock === undefined) return;
  const partners = others.filter(({ settings }) => settings.interlock === interlock);
  const rival = partners.find(({ settings }) => settings.afterRestart === "on");
  if (afterRestart === "on" && rival !== undefined) {
    const message = `only one output of an interlock can go on after a restart, and ${rival.name} does`;
    throw fieldError("Invalid device", "afterRestart", message);
  }
  if (partners.length > 0) return;
  const elsewhere = [...catalog.all().values()]
    .flat()
    .find(
      ({ node, record }) =>
        record.settings.interlock === interlock && ![network.self, movedFrom].includes(node),
    );
  if (elsewhere === undefined) return;
  const user = `${elsewhere.record.name} on ${membership.nameOf(elsewhere.node)}`;
  throw fieldError(
    "Invalid device",
    "interlock",
    `${user} is in the interlock ${interlock}, and an interlock cannot span nodes`,
  );
}
