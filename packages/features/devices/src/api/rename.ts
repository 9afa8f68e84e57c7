import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import type { renameDevice as contract, Device } from "../contract/index.ts";
import type { EditComponents } from "./components.ts";
import { checkRemoval } from "./removal.ts";

/** Saves the device's name, and nothing else: its node, and all that refers to it, use its id. @throws MeshError as `devices.rename` */
export async function renameDevice(
  { catalog, deviceNames, events, lookup }: EditComponents,
  { name: id, newName, node }: z.infer<typeof contract.input>,
  call: CallContext,
): Promise<Device> {
  if (deviceNames === undefined) throw new MeshError("UNIMPLEMENTED", "This node cannot rename devices");
  const before = lookup.resolve(id, node);
  const from = deviceNames.nameOf(id);
  checkRemoval(before);
  if (newName === from) throw fieldError("Invalid device", "newName", "must differ from its present name");
  if (catalog.all().get(id)?.length !== 1) {
    const message = `Several nodes have a device called ${from}. Delete all but one first`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  // The revision of the name's record is not the device's.
  await deviceNames.rename(id, newName, { ...call, ifMatch: undefined, tell: () => {} });
  const data = { name: newName, from, by: call.requester.userName };
  events.emit("devices.device.renamed", { node: before.node, data });
  const device = catalog.find(id) ?? before;
  return lookup.viewOf(device, await lookup.stateOf(device));
}
