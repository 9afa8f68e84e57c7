import type { Device } from "@pi-controller/devices/contract";

const FIELDS = ["name", "displayName", "room", "node", "kind", "class", "momentary"] as const;

/** Tells a device from another that has had its name. A tap on the early screen counts only if the identity is unchanged. */
export function identityOf(device: Pick<Device, (typeof FIELDS)[number]>): string {
  return JSON.stringify(FIELDS.map((field) => device[field]));
}
