import { type Access, type Rule, rulesAllow } from "@pi-controller/schema";

/** The right to follow at least one device. All of this feature's parts need it. */
export const WATCHING: Access = { verb: "watch", resource: "devices", anyName: true };

export function maySeeDevices({ rules }: { readonly rules: readonly Rule[] }): boolean {
  return rulesAllow(rules, WATCHING);
}

export function mayListDevices({ rules }: { readonly rules: readonly Rule[] }): boolean {
  return rulesAllow(rules, { verb: "list", resource: "devices", anyName: true });
}
