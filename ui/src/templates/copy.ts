// Turns a node's devices and rules into the entries of a template.
import type { Renaming } from "@pi-controller/device-model";
import type { Device } from "@pi-controller/devices/contract";
import { withoutNodeName } from "@pi-controller/devices/node-topics";
import { renamedSettings } from "@pi-controller/devices/references";
import type { RuleSpec } from "@pi-controller/rules/contract";
import { renameInRule } from "@pi-controller/rules/renaming";
import { displaySuffix, type Entry } from "@pi-controller/templates/contract";

type Model = Pick<Device, "name" | "settings">;

export interface Copies {
  readonly devices: Entry[];
  readonly rules: Entry[];
}

/** @param prefix is taken off the names that begin with it, because each node adds its own */
export function copiesOf(prefix: string, devices: readonly Model[], rules: readonly RuleSpec[]): Copies {
  const short = (name: string) => (name.startsWith(`${prefix}-`) ? name.slice(prefix.length + 1) : name);
  // The shortest name comes first, so that no renaming applies to the result of an earlier one.
  const renamings: Renaming[] = [...devices, ...rules.filter(({ kind }) => kind === "sequence")]
    .map(({ name }) => ({ from: name, to: short(name) }))
    .toSorted((one, other) => one.from.length - other.from.length);
  return {
    devices: devices.map(({ name, settings }) => {
      const entry = { ...settings, name: short(name) };
      if (entry.interlock !== undefined) entry.interlock = short(entry.interlock);
      if (entry.mqtt !== undefined) entry.mqtt = withoutNodeName(entry.mqtt, prefix);
      for (const renaming of renamings) Object.assign(entry, renamedSettings(entry, renaming));
      return withoutSuffix(entry, prefix);
    }),
    rules: rules.map(({ node: _node, ...rule }) => ({
      ...withoutSuffix(renamings.reduce(renameInRule, rule), prefix),
      name: short(rule.name),
    })),
  };
}

function withoutSuffix<Copy extends { readonly displayName?: string | undefined }>(
  copy: Copy,
  prefix: string,
): Copy {
  const suffix = displaySuffix(prefix);
  return copy.displayName?.endsWith(suffix)
    ? { ...copy, displayName: copy.displayName.slice(0, -suffix.length) }
    : copy;
}

/** A copy replaces the entry of its name. */
export function withCopies(entries: readonly Entry[], copies: readonly Entry[]): Entry[] {
  return [...new Map([...entries, ...copies].map((entry) => [entry.name, entry])).values()];
}
