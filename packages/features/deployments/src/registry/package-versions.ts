import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type * as z from "zod";
import { packageVersions } from "../contract/packages.ts";
import { formerPackages } from "../migrations/packages.ts";
import type { PackageApi } from "./package-api.ts";

export type PackageVersion = z.output<typeof packageVersions.spec>;
export type PackageVersions = ResourceStore<PackageVersion>;

/** @param load gives the checks, which an undo and a restored conflict have to pass too */
export function createPackageVersions(
  context: ResourceContext,
  load: () => Promise<Pick<PackageApi, "check" | "checkDeletion">>,
): PackageVersions {
  return new ResourceStore(context, packageVersions, {
    check: async (spec) => (await load()).check(spec),
    checkDeletion: async (spec) => void (await (await load()).checkDeletion(spec)),
    displayNameOf: (name) => name.replace("/", "@"),
    // They are saved with the apps, in the order of their dependencies.
    backup: false,
    formerly: formerPackages,
  });
}
