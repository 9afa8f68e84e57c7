import type { Announcement } from "./node.ts";

/**
 * The number of the protocol between peers. Peers with different numbers neither connect nor admit each other, so raising it
 * splits a mesh until its last node is upgraded. A new field or method needs no new number.
 */
export const PROTOCOL = 2;

/** Whether a node last ran another protocol, and so is out of reach until it is upgraded. */
export function isOutdated(announcement: Pick<Announcement, "protocol">): boolean {
  return announcement.protocol !== PROTOCOL;
}
