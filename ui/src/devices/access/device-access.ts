import { familyRules } from "@pi-controller/devices/contract";
import type { Rule } from "@pi-controller/schema";

/** The devices that a role can see and operate. `names` only counts for `chosen`. */
export interface DeviceAccess {
  readonly scope: "none" | "all" | "chosen";
  readonly names: readonly string[];
}

/** Allows seeing an emergency stop, which explains why devices do not respond. */
export const SEEING_STOPS: Rule = { verbs: ["list"], resources: ["gpio-stops"] };

/** Allows setting and seeing the emergency stop, but not clearing it. */
export const STOPPING: Rule = { verbs: ["list", "create"], resources: ["gpio-stops"] };

export function rulesFor({ scope, names }: DeviceAccess): readonly Rule[] {
  if (scope === "none") return [];
  return familyRules(scope === "all" ? undefined : names);
}

/** Separates the rules that `rulesFor` makes from a role's other rules, so that the editor can show them as a choice. */
export function splitDeviceAccess(rules: readonly Rule[]): {
  readonly access: DeviceAccess;
  readonly others: readonly Rule[];
} {
  const present = new Set(rules.map(keyOf));
  const names = rules.flatMap((rule) =>
    rule.resources.join() === "device-controls" ? (rule.names ?? []) : [],
  );
  const candidates: readonly DeviceAccess[] = [
    { scope: "all", names: [] },
    { scope: "chosen", names },
  ];
  for (const access of candidates) {
    const keys = rulesFor(access).map(keyOf);
    if (keys.length > 0 && keys.every((key) => present.has(key)))
      return { access, others: rules.filter((rule) => !keys.includes(keyOf(rule))) };
  }
  return { access: { scope: "none", names: [] }, others: rules };
}

function keyOf({ verbs, resources, names, namespaces }: Rule): string {
  return JSON.stringify([verbs, resources, names, namespaces]);
}

/** Whether the user still has to choose a device. */
export function isIncomplete({ scope, names }: DeviceAccess): boolean {
  return scope === "chosen" && names.length === 0;
}

/** A name for one user's own role that is not among `taken`. */
export function roleNameFor(userName: string, taken: readonly string[]): string {
  const base = `devices-${userName.replace(/[^a-z0-9]/g, "-")}`;
  let name = base;
  for (let number = 2; taken.includes(name); number++) name = `${base}-${number}`;
  return name;
}
