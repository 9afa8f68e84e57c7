import { parseJson, standardUnit } from "@pi-controller/schema";
import { type DeviceSettings, MAX_CHANNELS } from "../../contract/index.ts";

/** The last payload of each topic. */
export type Heard = ReadonlyMap<string, string>;

/** A device that has yet to be validated. */
export interface Candidate {
  readonly description: string;
  readonly settings: DeviceSettings;
}

export interface Quantity {
  readonly name: string;
  /** Its field in the payload. */
  readonly path: string;
  readonly unit: string | undefined;
  readonly isTotal: boolean;
}

const MAX_NAME_LENGTH = 32;

/** People also switch a lamp at the wall, and it should not go out because a Pi restarts. */
export const LAMP = { class: "light", unattendedSeconds: "forever" } as const;

/** The JSON on the topics that match, with the pattern's first group. */
export function jsonOn(heard: Heard, pattern: RegExp): (readonly [group: string, json: unknown])[] {
  return [...heard].flatMap(([topic, payload]) => {
    const group = pattern.exec(topic)?.[1];
    return group === undefined ? [] : [[group, parseJson(payload)] as const];
  });
}

/** A sensor with a channel for each quantity, or several if they do not fit into one. Empty without any. */
export function sensorWith(
  quantities: readonly Quantity[],
  others: Omit<DeviceSettings, "kind">,
): DeviceSettings[] {
  return Array.from({ length: Math.ceil(quantities.length / MAX_CHANNELS) }, (_, index) => {
    const share = quantities.slice(index * MAX_CHANNELS, (index + 1) * MAX_CHANNELS);
    const title = index > 0 && { displayName: titled(others.displayName, index + 1) };
    return { kind: "sensor", ...others, ...title, ...channelSettingsOf(share) };
  });
}

/** Gives each quantity a valid channel name of its own. */
function byChannelName(quantities: readonly Quantity[]): Map<string, Quantity> {
  const byName = new Map<string, Quantity>();
  for (const quantity of quantities) {
    const word = quantity.name.toLowerCase().replaceAll(/\W/g, "_").replace(/^_+/, "");
    const base = /^[a-z]/.test(word) ? word : `value_${word}`;
    let name = base.slice(0, MAX_NAME_LENGTH);
    for (let count = 2; byName.has(name); count++) name = `${base.slice(0, MAX_NAME_LENGTH - 3)}_${count}`;
    byName.set(name, quantity);
  }
  return byName;
}

function channelSettingsOf(
  quantities: readonly Quantity[],
): Pick<DeviceSettings, "channels" | "meter" | "paths"> {
  const byName = byChannelName(quantities);
  const channels = [...byName].map(
    ([name, { isTotal, unit }]) =>
      [
        name,
        {
          ...(unit && unit.length <= 12 && { unit: standardUnit(unit) }),
          ...(isTotal && { type: "total" as const }),
        },
      ] as const,
  );
  const paths = [...byName].flatMap(([name, { path }]) => (name === path ? [] : [[name, path] as const]));
  const total = [...byName.values()].find(({ isTotal }) => isTotal);
  return {
    channels: Object.fromEntries(channels),
    ...(paths.length > 0 && { paths: Object.fromEntries(paths) }),
    ...(isEnergy(total?.unit) && { meter: "energy" as const }),
  };
}

export function isEnergy(unit: string | undefined): boolean {
  return unit === "Wh" || unit === "kWh";
}

/** A display name from the words that are there. */
export function titled(...words: readonly (number | string | null | undefined)[]): string {
  return words
    .filter((word) => (word ?? "") !== "")
    .join(" ")
    .slice(0, 60)
    .trim();
}
