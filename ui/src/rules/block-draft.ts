// An entry of a rule's `block` while it is edited.
import type { DeviceInfo } from "@pi-controller/device-model";
import type { BlockEntry } from "@pi-controller/rules/contract";
import { amountIn } from "../forms/filled-in.ts";

export interface BlockDraft {
  readonly device: string;
  /** Where a cover is held. Other devices need none, which is the same as `off`. */
  readonly hold: Extract<BlockEntry["value"], string> | "position" | "";
  readonly position: string;
}

export const NEW_BLOCK: BlockDraft = { device: "", hold: "", position: "" };

export function blockDraft({ device, value }: BlockEntry): BlockDraft {
  return typeof value === "number"
    ? { device, hold: "position", position: String(value) }
    : { device, hold: value ?? "", position: "" };
}

/** The places where a cover can be held, starting with the default. Empty for other devices. */
export function holdsOf({ cover }: DeviceInfo): BlockDraft["hold"][] {
  if (cover === undefined) return [];
  return cover.canPosition ? ["close", "open", "stop", "position"] : ["close", "open", "stop"];
}

/** Changes the blocked device, and keeps the position if the new one can be held there. */
export function withBlockedDevice(block: BlockDraft, device: DeviceInfo | undefined): BlockDraft {
  if (device === undefined) return { ...block, device: "" };
  const holds = holdsOf(device);
  return { ...block, device: device.name, hold: holds.includes(block.hold) ? block.hold : (holds[0] ?? "") };
}

/** The entry for a request, not validated yet. */
export function blockRequest({ device, hold, position }: BlockDraft): object | string {
  // Only the long form reports a missing device as an error of that field.
  if (hold === "") return device === "" ? { device } : device;
  return { device, value: hold === "position" ? amountIn(position, "%") : hold };
}
