// Pure rules for versions and dependencies.
import { MeshError } from "@pi-controller/schema";
import type { Package } from "./model.ts";
import type { StoredDeployment } from "./revisions.ts";

type Version = Pick<Package, "name" | "version">;
type Dependent = Pick<Package, "dependencies" | "name" | "version">;
type Dependency = Package["dependencies"][number];

const { compare: compareText } = new Intl.Collator("en", { numeric: true });

/** Orders as people expect: 1.9 comes before 1.10, and 2.0-beta before 2.0. */
export function compareVersions(a: string, b: string): number {
  const [releaseOfA = "", ...previewOfA] = a.replace(/^v(?=\d)/, "").split("-");
  const [releaseOfB = "", ...previewOfB] = b.replace(/^v(?=\d)/, "").split("-");
  return (
    compareText(releaseOfA, releaseOfB) ||
    Number(previewOfA.length === 0) - Number(previewOfB.length === 0) ||
    compareText(a, b)
  );
}

/** @returns the versions of one package, lowest first */
export function versionsOf<T extends Version>(packages: readonly T[], name: string): T[] {
  return packages.filter((each) => each.name === name).sort((a, b) => compareVersions(a.version, b.version));
}

/** @param version undefined for the highest @throws MeshError NOT_FOUND */
export function findPackage<T extends Version>(packages: readonly T[], name: string, version?: string): T {
  const versions = versionsOf(packages, name);
  const found = versions.findLast((each) => version === undefined || each.version === version);
  if (found !== undefined) return found;
  if (versions.length === 0) throw new MeshError("NOT_FOUND", `There is no package called ${name}`);
  const known = versions.map((each) => each.version).join(", ");
  throw new MeshError(
    "NOT_FOUND",
    `The package ${name} has no version ${version}. Available versions: ${known}`,
  );
}

export function dependencyText({ name, version }: Dependency): string {
  return version === undefined ? name : `${name}@${version}`;
}

/** @throws MeshError FAILED_PRECONDITION if a dependency is missing, or leads back to the package */
export function requireDependencies(added: Dependent, packages: readonly Dependent[]): void {
  const needed = new Set(added.dependencies.map(({ name }) => name));
  // A Set's iterator also visits what is added meanwhile.
  for (const name of needed) {
    for (const { dependencies } of versionsOf(packages, name))
      for (const each of dependencies) needed.add(each.name);
  }
  if (needed.has(added.name))
    throw new MeshError("FAILED_PRECONDITION", `${added.name} has a circular dependency`);
  const missing = added.dependencies.filter((dependency) => !isMet(dependency, packages));
  if (missing.length > 0) {
    const names = missing.map(dependencyText).join(", ");
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${added.name} depends on packages that are not stored yet: ${names}`,
    );
  }
}

/** The names of the deployments whose latest revision is of one of these versions. */
export function usersOf(versions: readonly Version[], deployments: readonly StoredDeployment[]): string[] {
  return deployments
    .filter(({ revisions }) => revisions.slice(-1).some(({ request }) => isMet(request.package, versions)))
    .map(({ name }) => name);
}

/** @throws MeshError FAILED_PRECONDITION if a deployment uses one of the versions, or a package that stays needs one */
export function requireUnused(
  deleted: readonly Dependent[],
  packages: readonly Dependent[],
  deployments: readonly StoredDeployment[],
): void {
  const users = usersOf(deleted, deployments);
  if (users.length > 0)
    throw new MeshError("FAILED_PRECONDITION", `These apps use the package: ${users.join(", ")}`);
  const remaining = packages.filter((each) => !deleted.includes(each));
  const dependents = remaining.filter(({ dependencies }) =>
    dependencies.some((dependency) => isMet(dependency, deleted) && !isMet(dependency, remaining)),
  );
  if (dependents.length > 0) {
    const names = dependents.map(dependencyText).join(", ");
    throw new MeshError("FAILED_PRECONDITION", `These packages depend on it: ${names}`);
  }
}

function isMet({ name, version }: Dependency, packages: readonly Version[]): boolean {
  return packages.some((each) => each.name === name && (version ?? each.version) === each.version);
}
