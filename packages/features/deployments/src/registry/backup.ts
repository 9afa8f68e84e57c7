import { canonicalJson } from "@pi-controller/document";
import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import type { CallContext } from "@pi-controller/procedures";
import { parseInput } from "@pi-controller/schema";
import { restoreDeployment, restorePackage, type Saved } from "./backup-format.ts";
import type { DeploymentApi } from "./deployment-api.ts";
import { deploymentRequestSchema, type Package, packageSchema } from "./model.ts";
import type { PackageApi, PackageApiComponents } from "./package-api.ts";
import { dependencyText, versionsOf } from "./package-rules.ts";
import { contentOf } from "./package-store.ts";

type Components = Pick<PackageApiComponents, "deployments" | "packageStore">;

interface Apis {
  readonly packages: Pick<PackageApi, "store">;
  readonly deployments: Pick<DeploymentApi, "restore">;
}

/** Saves packages and the latest request of each deployment. A restored deployment is planned again, since nodes may have changed. */
export class RegistryBackup {
  readonly #components: Components;
  readonly #apis: Apis;

  constructor(components: Components, apis: Apis) {
    this.#components = components;
    this.#apis = apis;
  }

  async save(): Promise<Saved> {
    const { deployments, packageStore } = this.#components;
    return {
      packages: dependenciesFirst((await packageStore.all()).map(contentOf)),
      deployments: deployments.all().flatMap(({ revisions }) => revisions.at(-1)?.request ?? []),
    };
  }

  async compare(saved: Saved, { calls, context }: PartRestoreRequest): Promise<PartComparison> {
    const current = new Map(
      itemsOf(await this.save()).map(({ definition, name }) => [name, canonicalJson(definition)]),
    );
    const items = itemsOf(saved);
    const differences = items
      .filter(({ definition, name }) => current.get(name) !== canonicalJson(definition))
      .map(
        ({ definition, name, procedure }): Difference => ({
          name,
          change: current.has(name) ? "Replace it with the saved version" : "Create it",
          apply: () => calls.call(procedure, { definition }, context),
        }),
      );
    return { names: items.map(({ name }) => name), differences };
  }

  async restorePackage(definition: unknown, call: CallContext): Promise<void> {
    await this.#apis.packages.store(parseInput(packageSchema, definition, "package"), call);
  }

  restoreDeployment(definition: unknown, call: CallContext): Promise<void> {
    return this.#apis.deployments.restore(
      parseInput(deploymentRequestSchema, definition, "deployment"),
      call,
    );
  }
}

/** Packages are called `NAME@VERSION`, and deployments by their names. */
function itemsOf({ deployments, packages }: Saved) {
  return [
    ...packages.map((definition) => ({
      name: dependencyText(definition),
      definition,
      procedure: restorePackage,
    })),
    ...deployments.map((definition) => ({ name: definition.name, definition, procedure: restoreDeployment })),
  ];
}

/** Orders packages so that they can be restored one after another. */
function dependenciesFirst(packages: readonly Package[]): Package[] {
  const visited = new Set<Package>();
  const visit = (each: Package): Package[] => {
    if (visited.has(each)) return [];
    visited.add(each);
    return [...each.dependencies.flatMap(({ name }) => versionsOf(packages, name)).flatMap(visit), each];
  };
  return packages.flatMap(visit);
}
