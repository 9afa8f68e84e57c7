// Looks up the features' declarations for pictl.
import { cli } from "@pi-controller/catalog/cli";
import type { CommandOptions, FeatureCli, NameCatalog } from "@pi-controller/cli-kit";
import { derivedOptions } from "./kinds.ts";

export const features: readonly FeatureCli[] = Object.values(cli);

const catalogs = new Map(features.flatMap((feature) => Object.entries(feature.catalogs ?? {})));
const references = new Map(features.flatMap((feature) => Object.entries(feature.references ?? {})));
const mergedOptions = new Map<string, CommandOptions>();
for (const { options, procedures } of features.flatMap((feature) => feature.commands ?? [])) {
  for (const procedure of procedures) {
    const earlier = mergedOptions.get(procedure) ?? {};
    mergedOptions.set(procedure, { ...earlier, ...options, ...joinedPlans(earlier, options) });
  }
}

export function findCatalog(kind: string): NameCatalog | undefined {
  return catalogs.get(kind);
}

/** @param procedure its name, such as `pins.reserve` */
export function optionsOf(procedure: string): CommandOptions {
  const own = mergedOptions.get(procedure) ?? {};
  const isPresented = (own.rows ?? own.columns ?? own.text) !== undefined;
  return isPresented ? own : { ...derivedOptions(procedure), ...own };
}

/** The whole name that a feature gives a procedure's command, if any. */
export function declaredNameOf(procedure: string): string | undefined {
  return mergedOptions.get(procedure)?.name;
}

/** @returns the name of the catalog that a procedure's flag refers to, if any */
export function referenceOf(procedure: string, flag: string): string | undefined {
  const own = references.get(`${procedure} ${flag}`);
  return (own === undefined ? references.get(`${procedure.split(".")[0]} ${flag}`) : own) ?? undefined;
}

/** Several features can each describe a part of a change, as devices and rules do when a device is deleted. */
function joinedPlans(first: CommandOptions, second: CommandOptions): Pick<CommandOptions, "plan"> {
  if (first.plan === undefined || second.plan === undefined) return {};
  return { plan: async (...call) => [await first.plan?.(...call), await second.plan?.(...call)].join("") };
}
