import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type * as z from "zod";
import { packageVersions } from "../contract/packages.ts";
import { formerPackages } from "../migrations/packages.ts";

export type PackageVersion = z.output<typeof packageVersions.spec>;
export type PackageVersions = ResourceStore<PackageVersion>;

interface PackageChecks {
  check(spec: PackageVersion): Promise<PackageVersion>;
  checkDeletion(spec: PackageVersion): Promise<unknown>;
}

/** @param load gives the checks, which an undo and a restored conflict have to pass too */
export function createPackageVersions(
  context: ResourceContext,
  load: () => Promise<PackageChecks>,
): PackageVersions {
  return new ResourceStore(context, packageVersions, {
    check: async (spec) => (await load()).check(spec),
    async checkDeletion(spec) {
      await (await load()).checkDeletion(spec);
    },
    displayNameOf: (name) => name.replace("/", "@"),
    // They are saved with the apps, in the order of their dependencies.
    backup: false,
    formerly: formerPackages,
  });
}
