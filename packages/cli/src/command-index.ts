// Says which feature declares each command, catalog and reference.
import { cli, contracts } from "@pi-controller/catalog/pictl";
import type { FeatureCli } from "@pi-controller/cli-kit";
import { definitionsOf } from "@pi-controller/client/definitions";

export type FeatureName = keyof typeof cli;

/** A command's full name, and which help pages list it. */
export interface Place {
  /** Such as `users roles set`. */
  readonly name: string;
  readonly isHidden?: true;
  readonly isForClusterApps?: true;
}

export interface IndexedProcedure {
  /** Such as `roles.put`. */
  readonly name: string;
  readonly place: Place;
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
      const declared = features.find(({ feature }) => feature === contract)?.declared ?? {};
      const command =
        own.flatMap(({ options }) => options.name ?? []).at(-1) ??
        name.replace(/^(.+?)\./, (_, noun: string) => `${declared.nouns?.[noun] ?? noun} `);
      return {
        name,
        place: placeIn(declared, command),
        contract,
        exportName,
        optionsFrom: [...new Set(own.map(({ feature }) => feature))],
      };
    }),
  ),
);

export const indexedCustomCommands: readonly { readonly feature: FeatureName; readonly place: Place }[] =
  features.flatMap(({ declared, feature }) =>
    Object.keys(declared.customCommands ?? {}).map((name) => ({ feature, place: placeIn(declared, name) })),
  );

export const catalogOwners: Entries<FeatureName> = features.flatMap(({ declared, feature }) =>
  Object.keys(declared.catalogs ?? {}).map((kind) => [kind, feature] as const),
);
export const referenceEntries: Entries<string | null> = features.flatMap(({ declared }) =>
  Object.entries(declared.references ?? {}),
);

function placeIn({ hidden = [], isForClusterApps }: FeatureCli, name: string): Place {
  return {
    name,
    ...(hidden.includes(name) && { isHidden: true }),
    ...(isForClusterApps && /^apps \S+$/.test(name) && { isForClusterApps }),
  };
}

function keysOf<Table extends object>(table: Table): readonly (keyof Table)[] {
  return Object.keys(table) as (keyof Table)[];
}
