// Looks up the features' declarations for pictl.
import { cli } from "@pi-controller/catalog/pictl";
import type { CommandOptions, NameCatalog } from "@pi-controller/cli-kit";
import { catalogOwners, indexedProcedures, referenceEntries } from "./command-index.ts";

const references: ReadonlyMap<string, string | null> = new Map(referenceEntries);
const mergedOptions = new Map<string, CommandOptions>();

export function findCatalog(kind: string): NameCatalog | undefined {
  const feature = new Map(catalogOwners).get(kind);
  return feature && cli[feature]().catalogs?.[kind];
}

/** @param procedure its name, such as `pins.reserve` */
export function optionsOf(procedure: string): CommandOptions {
  const options = mergedOptions.get(procedure) ?? mergeOptions(procedure);
  mergedOptions.set(procedure, options);
  return options;
}

/** @returns the name of the catalog that a procedure's flag refers to, if any */
export function referenceOf(procedure: string, flag: string): string | undefined {
  const own = references.get(`${procedure} ${flag}`);
  return (own === undefined ? references.get(`${procedure.split(".")[0]} ${flag}`) : own) ?? undefined;
}

function mergeOptions(procedure: string): CommandOptions {
  const features = indexedProcedures.find(({ name }) => name === procedure)?.optionsFrom ?? [];
  const merged: CommandOptions = {};
  for (const { options, procedures } of features.flatMap((feature) => cli[feature]().commands ?? [])) {
    if (procedures.includes(procedure)) Object.assign(merged, options, joinedPlans({ ...merged }, options));
  }
  return merged;
}

/** Several features can each describe a part of a change, as devices and rules do when a device is deleted. */
function joinedPlans(first: CommandOptions, second: CommandOptions): Pick<CommandOptions, "plan"> {
  if (first.plan === undefined || second.plan === undefined) return {};
  return { plan: async (...call) => [await first.plan?.(...call), await second.plan?.(...call)].join("") };
}
