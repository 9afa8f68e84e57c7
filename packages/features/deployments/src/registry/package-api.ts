import type { CallContext } from "@pi-controller/procedures";
import type { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { AppliedPackage, PackageSummary, PackageView } from "../contract/packages.ts";
import type { DeploymentStore } from "./deployment-store.ts";
import { parseFile } from "./format/file.ts";
import type { Package } from "./model.ts";
import { findPackage, requireUnused, usersOf, versionsOf } from "./package-rules.ts";
import { type PackageStore, packageOf } from "./package-store.ts";
import type { PackageVersion } from "./package-versions.ts";
import { requireRoom } from "./quota.ts";
import { packageSummary, packageView } from "./views.ts";

export interface PackageApiComponents {
  readonly packageStore: PackageStore;
  readonly deployments: Pick<DeploymentStore, "all" | "length">;
  /** Shared with deployments, so that a package is not deleted while it is being deployed. */
  readonly changes: SerialQueue;
}

interface Selection {
  readonly id: string;
  readonly version?: string | undefined;
}

/** The procedures of packages. `contract/packages.ts` describes their inputs and errors. */
export class PackageApi {
  readonly #components: PackageApiComponents;

  constructor(components: PackageApiComponents) {
    this.#components = components;
  }

  async list(): Promise<PackageSummary[]> {
    const { deployments, packageStore } = this.#components;
    const packages = await packageStore.all();
    const names = [...new Set(packages.map(({ name }) => name))].sort();
    return names.map((name) => packageSummary(findPackage(packages, name), packages, deployments.all()));
  }

  async get({ id, version }: Selection): Promise<PackageView> {
    const { deployments, packageStore } = this.#components;
    const packages = await packageStore.all();
    return packageView(findPackage(packages, id, version), packages, deployments.all());
  }

  async apply(
    { dryRun, source }: { readonly source: string; readonly dryRun: boolean },
    call: CallContext,
  ): Promise<AppliedPackage & { warnings: string[] }> {
    const { deployments, packageStore } = this.#components;
    const packages = await packageStore.all();
    const file = parseFile(source, (name, version) => findPackage(packages, name, version));
    if (file.package === undefined)
      throw new MeshError("INVALID_ARGUMENT", "The file defines no classes or functions. Apply it as an app");
    const applied = await this.#store(file.package, call, dryRun);
    const warnings = [...file.warnings];
    const users = applied.change === "updated" ? usersOf([file.package], deployments.all()) : [];
    if (users.length > 0)
      warnings.push(`These apps keep the earlier content until they are applied again: ${users.join(", ")}`);
    else if (file.deployments.length > 0)
      warnings.push("Only the package is stored. To run the file's apps, use pictl apps apply");
    return { ...applied, warnings };
  }

  #store(added: Package, call: CallContext, dryRun: boolean): Promise<AppliedPackage> {
    const { changes, packageStore } = this.#components;
    return changes.run(async () => {
      const applied = await packageStore.check(added);
      if (applied.change === "unchanged") return applied;
      requireRoom(this.#components, new Map([[`The package ${added.name}`, added]]));
      call.beginChange?.();
      if (!dryRun) await packageStore.put(added, call);
      return applied;
    });
  }

  delete(selection: Selection, call: CallContext): Promise<void> {
    const { changes, packageStore } = this.#components;
    return changes.run(async () => {
      const deleted = await this.checkDeletion(selection);
      call.beginChange?.();
      await packageStore.delete(deleted, call);
    });
  }

  /** @throws MeshError if it is malformed, lacks a dependency, or does not fit */
  async check(spec: PackageVersion): Promise<PackageVersion> {
    const added = packageOf(spec);
    const { change } = await this.#components.packageStore.check(added);
    if (change !== "unchanged")
      requireRoom(this.#components, new Map([[`The package ${added.name}`, added]]));
    return spec;
  }

  /** @returns the selected versions @throws MeshError NOT_FOUND; FAILED_PRECONDITION if one is in use */
  async checkDeletion({ id, version }: Selection): Promise<readonly Package[]> {
    const { deployments, packageStore } = this.#components;
    const packages = await packageStore.all();
    const found = findPackage(packages, id, version);
    const deleted = version === undefined ? versionsOf(packages, id) : [found];
    requireUnused(deleted, packages, deployments.all());
    return deleted;
  }
}
