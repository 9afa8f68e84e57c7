import {
  type DebianUpdateList,
  type NodeUpdatesView,
  type UpdateWindow,
  type UpdateWindowView,
  updateWindowSchema,
} from "../contract/debian.ts";
import { hasSecondSystem } from "../systems/node-systems.ts";
import type { DebianComponents } from "./components.ts";
import { nodeUpdates } from "./node-updates.ts";
import { nextOpeningMs } from "./window/window-times.ts";
import { windowInEffect } from "./window/windows.ts";

/**
 * Returns each node's last published update status, and the weekly window.
 * The list of problems reads this, so it must not start the update service.
 */
export async function listUpdates(components: DebianComponents): Promise<DebianUpdateList> {
  const { windows } = components;
  const inEffect = await windowInEffect(windows);
  const window = (windows.find() ?? windows.unverified()[0])?.spec;
  const covered = coveredNodes(components, inEffect);
  const scheduled = new Set(
    covered.map(({ id }) => id).filter((id) => !hasSecondSystem(components.documents, id)),
  );
  return {
    items: nodeUpdates(components).map((node) => ({ ...node, isScheduled: scheduled.has(node.id) })),
    window: window === undefined ? null : windowView(window, inEffect !== undefined, components.now()),
  };
}

/** The nodes that the window leaves out for their second system, unless their last check has found no updates. */
export async function skippedNodes(components: DebianComponents): Promise<NodeUpdatesView[]> {
  return coveredNodes(components, await windowInEffect(components.windows)).filter(
    ({ checkedAt, id, pending }) =>
      hasSecondSystem(components.documents, id) && (checkedAt === null || pending > 0),
  );
}

function coveredNodes(components: DebianComponents, window: UpdateWindow | undefined): NodeUpdatesView[] {
  if (window === undefined) return [];
  return nodeUpdates(components, { labels: window.labels }).filter(({ obstacle }) => obstacle === null);
}

/** The weekly window as the API returns it. @param isInEffect whether the window's signature is valid */
export function windowView(window: UpdateWindow, isInEffect: boolean, nowMs: number): UpdateWindowView {
  const nextAt = isInEffect ? new Date(nextOpeningMs(window, nowMs)).toISOString() : null;
  // Parsing drops `followsZone`.
  return { ...updateWindowSchema.parse(window), nextAt };
}
