// Says which feature declares what, so that a command evaluates no other feature. Finding that out evaluates them all, so the
// build replaces this module with its values, which must be JSON.
import { cli, contracts } from "@pi-controller/catalog/pictl";
import type { FeatureCli } from "@pi-controller/cli-kit";
import { definitionsOf } from "@pi-controller/client/definitions";

export type FeatureName = keyof typeof cli;

export interface IndexedProcedure {
  /** Such as `roles.put`. */
  readonly name: string;
  /** Such as `set`. */
  readonly verb: string;
  readonly contract: keyof typeof contracts;
  readonly exportName: string;
  /** The features that declare options for its command. */
  readonly optionsFrom: readonly FeatureName[];
}

type Entries<Value> = readonly (readonly [string, Value])[];

const features = keysOf(cli).map((feature) => ({ feature, declared: cli[feature]() }));

const optionEntries = features.flatMap(({ declared, feature }) =>
  (declared.commands ?? []).map((entry) => ({ ...entry, feature })),
);

export const indexedProcedures: readonly IndexedProcedure[] = keysOf(contracts).flatMap((contract) =>
  Object.entries<unknown>(contracts[contract]()).flatMap(([exportName, value]) =>
    definitionsOf({ contract: { value } }).map(({ name }) => {
      const own = optionEntries.filter(({ procedures }) => procedures.includes(name));
      const verb =
        own.flatMap(({ options }) => options.verb ?? []).at(-1) ?? name.slice(name.indexOf(".") + 1);
      return {
        name,
        verb,
        contract,
        exportName,
        optionsFrom: [...new Set(own.map(({ feature }) => feature))],
      };
    }),
  ),
);

export const catalogOwners: Entries<FeatureName> = ownersOf("catalogs");
export const customCommandOwners: Entries<FeatureName> = ownersOf("customCommands");
export const referenceEntries: Entries<string | null> = features.flatMap(({ declared }) =>
  Object.entries(declared.references ?? {}),
);

/** The first words of all declared commands that have a verb, such as `clusters`. */
export const nouns: readonly string[] = [
  ...new Set([
    ...indexedProcedures.flatMap(({ name }) => name.split(".", 1)),
    ...customCommandOwners.flatMap(([name]) => name.split(" ").slice(0, -1)),
  ]),
].toSorted();

/** All declared nouns and verbs. */
export const commandWords: readonly string[] = [
  ...new Set([
    ...nouns,
    ...indexedProcedures.map(({ verb }) => verb),
    ...customCommandOwners.flatMap(([name]) => name.split(" ")),
  ]),
];

function ownersOf(part: keyof FeatureCli): Entries<FeatureName> {
  return features.flatMap(({ declared, feature }) =>
    Object.keys(declared[part] ?? {}).map((name) => [name, feature] as const),
  );
}

function keysOf<Table extends object>(table: Table): readonly (keyof Table)[] {
  return Object.keys(table) as (keyof Table)[];
}
