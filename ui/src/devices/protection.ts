// How blocks and trips appear on tiles and pages.
import { activeBlocks, type DeviceInfo, type DeviceState } from "@pi-controller/device-model";

/** What keeps a device from being switched on or moved. */
export interface Lockout {
  readonly type: "blocked" | "tripped";
  /** Follows "Blocked" or "Tripped", as in `because it reached its time limit`. */
  readonly cause: string;
}

/** A trip comes before a block, because it needs a person. Undefined while the device has failed, is stopped or is unknown. */
export function lockoutOf({ protection, status }: DeviceState): Lockout | undefined {
  const blocks = activeBlocks(protection);
  const shown = protection?.trip ?? blocks.find(({ isUnknown }) => isUnknown !== true) ?? blocks[0];
  if (shown === undefined || status !== "ok") return undefined;
  return {
    type: shown === protection?.trip ? "tripped" : "blocked",
    cause: shown.text.replace(/^(?:blocked|tripped) /, ""),
  };
}

export function canBeBlocked({ kind }: Pick<DeviceInfo, "kind">): boolean {
  return ["switch", "dimmer", "servo", "cover", "thermostat"].includes(kind);
}
