// Rules, formulas and views read a node by its sensor's name, which changes with the node's name, and yields to an added device.
import { type CallContext, demand } from "@pi-controller/procedures";
import { sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { refersTo } from "../references.ts";
import { checkBlocks } from "./check-blocks.ts";
import type { EditComponents } from "./components.ts";
import { followName } from "./follow-name.ts";

/** A rule's node refuses the new name until that has reached it. */
const RETRY_DELAYS_MS = [500, 2_000];

/**
 * Checks that the caller can give a node's new name to everything that reads the node.
 *
 * @returns a function that does so, once the node has been renamed. A rule or formula that cannot be saved reports its missing input
 * @throws MeshError PERMISSION_DENIED; FAILED_PRECONDITION if a role or token has the name, or a block would end meanwhile
 */
export function prepareNodeRename(
  components: EditComponents,
  node: NodeId,
  call: CallContext,
): () => Promise<void> {
  const from = sensorNameOf(components, node);
  const users = from === undefined ? [] : resourcesUsing(components, from);
  if (from === undefined || users.length === 0) return async () => {};
  if (users.includes("roles") || users.includes("tokens"))
    throw new MeshError(
      "FAILED_PRECONDITION",
      `A family member, role or API token has access to ${from} as a device. Remove that access before you rename the node, or change only its display name`,
    );
  for (const resource of users) demand(call.requester, { verb: "update", resource });
  checkBlocks(components, from);
  // The revision that the caller expects is the node's.
  const nested = { ...call, ifMatch: undefined, tell: () => {} };
  return async () => {
    const { clock, logger } = components;
    const to = sensorNameOf(components, node);
    if (to === undefined || to === from) return;
    const follow = (): Promise<string[]> => followName(components, { from, to }, nested);
    let warnings = await follow();
    for (const delayMs of RETRY_DELAYS_MS)
      if (warnings.length > 0) warnings = await sleep(clock, delayMs).then(follow);
    if (warnings.length > 0) logger.warn({ node, warnings }, "Not everything has followed a renamed node");
  };
}

/** Warns if a new device has taken the name of this node's sensor, and that name is in use. */
export function takenNameWarnings(components: EditComponents, name: string, node: NodeId): string[] {
  const users = resourcesUsing(components, name);
  if (users.length === 0) return [];
  const advice = `Where they should read the node, write ${sensorNameOf(components, node)}`;
  return [`${name} is also a node. These now use the new device: ${users.join(", ")}. ${advice}`];
}

function sensorNameOf({ catalog }: EditComponents, node: NodeId): string | undefined {
  return [...catalog.nodeDevices().values()].find((info) => info.node === node)?.name;
}

function resourcesUsing({ catalog, renameIn, rules }: EditComponents, name: string): string[] {
  const uses = {
    devices: catalog.entries().some(({ record }) => refersTo(record.settings, name)),
    rules: rules?.references().some(({ devices }) => devices.includes(name)),
    ...renameIn?.using(name),
  };
  return Object.entries(uses).flatMap(([resource, isUsing]) => (isUsing === true ? resource : []));
}
