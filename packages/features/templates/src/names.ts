// The names that a template's entries have on this node. These are pure functions.
import type { Renaming } from "@pi-controller/device-model";
import { displaySuffix, type Entry, MAX_ENTRY_NAME_LENGTH } from "./contract/index.ts";
import type { HeldDevice } from "./ports.ts";

const MAX_DISPLAY_NAME_LENGTH = 64;

/** An entry without a display name is shown by its name, which has the prefix already. */
export function withOwnDisplayName(entry: Entry, prefix: string): Entry {
  const { displayName } = entry;
  if (typeof displayName !== "string") return entry;
  const suffix = displaySuffix(prefix);
  // The cut may leave half an emoji.
  const start = displayName.slice(0, MAX_DISPLAY_NAME_LENGTH - suffix.length).replace(/\p{Surrogate}$/u, "");
  return { ...entry, displayName: start + suffix };
}

/** Renamings apply one after the other, and a user may give a device the name of another entry. So each goes by way of a name of its own. */
export function simultaneous(renamings: readonly Renaming[]): Renaming[] {
  const interim = (index: number) => `${"z".repeat(MAX_ENTRY_NAME_LENGTH)}${index}`;
  return [
    ...renamings.map(({ from }, index) => ({ from, to: interim(index) })),
    ...renamings.map(({ to }, index) => ({ from: interim(index), to })),
  ];
}

/** The prefix that most of a template's devices have, as after a recovery. Undefined if the node has none of them. */
export function prefixAmong(devices: readonly HeldDevice[]): string | undefined {
  const prefixes = devices.flatMap(({ entry, name }) =>
    entry !== undefined && name.endsWith(`-${entry}`) ? name.slice(0, -entry.length - 1) : [],
  );
  const countOf = (prefix: string) => prefixes.filter((each) => each === prefix).length;
  return prefixes.toSorted((one, other) => countOf(other) - countOf(one))[0];
}
