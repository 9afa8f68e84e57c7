// What the page remembers for the time when its node is down.

import { titleOf } from "@pi-controller/device-model";
import type { Device } from "@pi-controller/devices/contract";
import { type PrincipalView, ruleSchema, type SessionStatus } from "@pi-controller/schema";
import * as z from "zod";
import { linksTo } from "../connection/other-peers.ts";
import { foldParts } from "../devices/parts.ts";
import { maySeeDevices } from "../devices/rights.ts";
import { byRoom, hasWideTile } from "../devices/rooms.ts";
import { summaryOf } from "../devices/summary.ts";
import { symbolOf } from "../devices/tiles/device-symbols.ts";
import { formatDuration } from "../format/time.ts";

/** Bounds the stored text to about 200 kB. */
const MAX_TILES = 500;

/** Only what a tile shows. A device's settings, pins and history are not kept. */
const tileSchema = z.object({
  displayName: z.string(),
  symbol: z.string(),
  text: z.string(),
  isWide: z.boolean(),
});
const roomSchema = z.object({ name: z.string().optional(), tiles: z.array(tileSchema) });

export const snapshotSchema = z.object({
  /** The node on which the user is logged in. */
  home: z.object({ id: z.string(), name: z.string() }),
  userId: z.string().nullable(),
  /** They only decide which controls and panels are shown. */
  rules: z.array(ruleSchema),
  /** The nodes to try, by the origins of their APIs. */
  others: z.array(z.object({ id: z.string(), name: z.string(), url: z.string() })),
  /** The mesh's time minus the browser's. */
  clockOffsetMs: z.number(),
  rooms: z.array(roomSchema),
  /** When the values were last known to be current, by the browser's clock. */
  currentAtMs: z.number(),
});
export type Snapshot = z.infer<typeof snapshotSchema>;
export type OldRoom = z.infer<typeof roomSchema>;

export function roomsOf(devices: readonly Device[]): OldRoom[] {
  return byRoom(foldParts(devices).slice(0, MAX_TILES)).map((room) => ({
    name: room.name,
    tiles: room.devices.map((device) => {
      const { label, qualifier, text } = summaryOf(device, device.state);
      return {
        displayName: titleOf(device),
        symbol: symbolOf(device),
        text: [label, text, qualifier].filter(Boolean).join(" "),
        isWide: hasWideTile(device),
      };
    }),
  }));
}

/** The resources whose rules decide what the standby page shows. */
const SHOWN = new Set([
  "*",
  "clusters",
  "device-controls",
  "gpio",
  "gpio-stops",
  "nodes",
  "operations",
  "topology",
]);

/** @param page the current URL, which decides between a node's addresses */
export function loginOf(
  { node, nodeName, nodes = [] }: Pick<SessionStatus, "node" | "nodeName" | "nodes">,
  { rules, userId }: Pick<PrincipalView, "rules" | "userId">,
  page: URL,
): Pick<Snapshot, "home" | "others" | "rules" | "userId"> {
  // A node that is down now may be up when it is needed.
  const candidates = nodes
    .filter(({ id }) => id !== node)
    .map((other) => (other.state === "alive" ? other : { ...other, state: "unknown" as const }));
  return {
    home: { id: node, name: nodeName },
    userId,
    rules: rules.filter(({ resources }) => resources.some((resource) => SHOWN.has(resource))),
    // Always TLS, because the certificate is what proves that a member has the address.
    others: linksTo(candidates, page).map((other) => ({
      ...other,
      url: `https://${new URL(other.url).host}`,
    })),
  };
}

/**
 * Whether a snapshot may be kept, given what the node at the page's address says. Without a login, that is only so if another
 * member has taken over a shared address, since it cannot know whether the session has ended.
 */
export function isStillOwn(
  { home, others, userId }: Pick<Snapshot, "home" | "others" | "userId">,
  {
    node,
    principal,
    state,
  }: Pick<SessionStatus, "node" | "state"> & {
    readonly principal: Pick<PrincipalView, "rules" | "userId"> | null;
  },
): boolean {
  if (state !== "member") return false;
  if (principal === null) return others.some(({ id }) => id === node);
  return node === home.id && principal.userId === userId && maySeeDevices(principal);
}

/** The age of old values in words. Both times are the browser's, so a wrong clock only matters if it was set in between. */
export function ageText(currentAtMs: number, nowMs: number): string {
  return nowMs < currentAtMs ? "some time ago" : `${formatDuration(nowMs - currentAtMs)} ago`;
}
