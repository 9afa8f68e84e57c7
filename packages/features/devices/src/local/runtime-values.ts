import { isDeepStrictEqual } from "node:util";
import type { DeviceState } from "@pi-controller/device-model";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { type DeviceRecord, type RuntimeValues, valuesCollection } from "../records.ts";
import type { SavedState } from "./saved-states.ts";

export function hasRuntimeValues({ settings: { kind, virtual } }: DeviceRecord): boolean {
  return virtual === true || kind === "number" || kind === "thermostat";
}

/** What other nodes need to know of a device. @returns undefined while it is starting */
export function runtimeValuesOf(
  { channels, settings }: DeviceRecord,
  state: DeviceState,
  saved: SavedState,
): RuntimeValues | undefined {
  const value = state.values[channels[0]?.name ?? ""];
  if (settings.kind === "thermostat") return withoutUndefined(saved.runtime ?? {});
  if (value === undefined) return saved.isHeld === true ? {} : undefined;
  return withoutUndefined({ value, until: state.until });
}

/** Whether a newer copy has another value, target or mode for a number or a thermostat than the card. */
export function hasOutdatedValues(record: DeviceRecord, saved: SavedState, copy: NewerCopy): boolean {
  const newer = copy.all(valuesCollection).find(({ id }) => id === record.id)?.values;
  if (newer === undefined) return false;
  const { channels, settings } = record;
  const card = saved.runtime ?? {};
  if (settings.kind === "number") return newer.value !== (card.value ?? settings.initial ?? channels[0]?.min);
  const lasting = ({ isManual = false, isOff = false, value }: RuntimeValues) => [isManual, isOff, value];
  return settings.kind === "thermostat" && !isDeepStrictEqual(lasting(card), lasting(newer));
}

/** Documents cannot hold `undefined`. */
function withoutUndefined(values: RuntimeValues): RuntimeValues {
  return JSON.parse(JSON.stringify(values)) as RuntimeValues;
}
