import type { DebianUpdateList, UpdateWindowView } from "../contract/debian.ts";
import type { DebianComponents } from "./components.ts";
import { nodeUpdates } from "./node-updates.ts";
import type { SignedWindow } from "./records.ts";
import { nextOpeningMs } from "./window/window-times.ts";

/** What all nodes have last published, and the window. Starts nothing, because every overview asks for it. */
export async function listUpdates(components: DebianComponents): Promise<DebianUpdateList> {
  const { ignored, inEffect } = await components.windows.read();
  const [window] = [...inEffect, ...ignored];
  return {
    items: nodeUpdates(components),
    window: window === undefined ? null : windowView(window, inEffect.length > 0, components.now()),
  };
}

/** @param isInEffect whether its signature is valid */
export function windowView(
  window: Omit<SignedWindow, "signature">,
  isInEffect: boolean,
  nowMs: number,
): UpdateWindowView {
  const { at, days, hours, labels, restart, timeZone } = window;
  const nextAt = isInEffect ? new Date(nextOpeningMs(window, nowMs)).toISOString() : null;
  return { days, at, hours, timeZone, restart, ...(labels !== undefined && { labels }), nextAt };
}
