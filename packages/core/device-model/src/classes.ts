// What a device is to its owner. A class chooses words and icons, and never changes what a value means.

const CONTACTS = [
  "door",
  "window",
  "garage",
  "gate",
  "motion",
  "occupancy",
  "leak",
  "smoke",
  "gas",
  "rain",
  "level",
  "flow",
  "problem",
] as const;

export const classesByKind = {
  switch: ["light", "outlet", "fan", "pump", "valve", "heater", "cooler", "siren"],
  dimmer: ["light", "fan", "pump", "heater"],
  contact: CONTACTS,
  /** For the binary channels of a sensor with a source. */
  sensor: CONTACTS,
  cover: ["shutter", "blind", "awning", "window", "garage", "gate", "door"],
} as const;

export type DeviceClass = (typeof classesByKind)[keyof typeof classesByKind][number];

export const deviceClasses: readonly DeviceClass[] = [...new Set(Object.values(classesByKind).flat())];

/** Empty for a kind that has no classes. */
export function classesOf(kind: string): readonly DeviceClass[] {
  return Object.entries(classesByKind).find(([each]) => each === kind)?.[1] ?? [];
}

/** Whether an output of this class can do damage by staying on. */
export function isHazardousClass(deviceClass: string | undefined): boolean {
  return deviceClass === "heater" || deviceClass === "pump" || deviceClass === "valve";
}

/** Time for a compressor's pressures to equalize. */
export const COMPRESSOR_MIN_OFF_SECONDS = 300;
