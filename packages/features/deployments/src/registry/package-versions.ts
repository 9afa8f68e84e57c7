import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import * as z from "zod";
import { packageVersions } from "../contract/packages.ts";
import { formerPackages } from "../migrations/packages.ts";

export type PackageVersion = z.output<typeof packageVersions.spec>;
export type PackageVersions = ResourceStore<PackageVersion>;

const dependenciesSchema = z.array(z.object({ name: z.string() })).catch([]);

interface PackageChecks {
  check(spec: PackageVersion): Promise<PackageVersion>;
  checkDeletion(spec: PackageVersion): Promise<unknown>;
}

/** @param load gives the checks, which an undo and a restored conflict have to pass too */
export function createPackageVersions(
  context: ResourceContext,
  load: () => Promise<PackageChecks>,
): PackageVersions {
  const versions: PackageVersions = new ResourceStore(context, packageVersions, {
    check: async (spec) => (await load()).check(spec),
    async checkDeletion(spec) {
      await (await load()).checkDeletion(spec);
    },
    displayNameOf: (name) => name.replace("/", "@"),
    backup: {
      labelOf: ({ id, version }) => `${id}@${version}`,
      list: () => dependenciesFirst(versions.all().map(({ spec }) => spec)),
    },
    formerly: formerPackages,
  });
  return versions;
}

/** Orders packages so that they can be restored one after another. */
function dependenciesFirst(packages: readonly PackageVersion[]): PackageVersion[] {
  const versionsById = Map.groupBy(packages, ({ id }) => id);
  const visited = new Set<PackageVersion>();
  const visit = (each: PackageVersion): PackageVersion[] => {
    if (visited.has(each)) return [];
    visited.add(each);
    const dependencies = dependenciesSchema.parse(each.definition["dependencies"]);
    return [...dependencies.flatMap(({ name }) => versionsById.get(name) ?? []).flatMap(visit), each];
  };
  return packages.flatMap(visit);
}
