import { canonicalJson } from "@pi-controller/document";
import type { Stored } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { parseInput } from "@pi-controller/schema";
import type { AppliedPackage } from "../contract/packages.ts";
import { type Package, packageSchema } from "./model.ts";
import { requireDependencies } from "./package-rules.ts";
import type { PackageVersion, PackageVersions } from "./package-versions.ts";

export type StoredPackage = Package & { readonly createdBy: string; readonly createdAtMs: number };

/** Reads and writes the definitions of packages. Deployments have their own copies, so nothing here changes what runs. */
export class PackageStore {
  readonly #versions: PackageVersions;
  readonly #parsed = new WeakMap<object, Package | undefined>();

  constructor(versions: PackageVersions) {
    this.#versions = versions;
  }

  /** Every version of every package that this release can read. */
  async all(): Promise<StoredPackage[]> {
    await this.#versions.log.adopt();
    return this.#versions.all().flatMap((stored) => this.#read(stored) ?? []);
  }

  /** The characters that they take in the mesh document. */
  length(): number {
    return this.#versions
      .all()
      .reduce((sum, { signature, spec }) => sum + signature.length + JSON.stringify(spec).length, 0);
  }

  /** @returns what `put` would change @throws MeshError as `requireDependencies` */
  async check(added: Package): Promise<AppliedPackage> {
    const { name: id, version } = added;
    const packages = await this.all();
    requireDependencies(added, packages);
    const stored = packages.find((each) => each.name === id && each.version === version);
    if (stored === undefined) return { id, version, change: "created" };
    const isSame = canonicalJson(contentOf(stored)) === canonicalJson(added);
    return { id, version, change: isSame ? "unchanged" : "updated" };
  }

  /** @throws MeshError as `ResourceStore.edit` */
  put({ name: id, version, ...definition }: Package, call: CallContext): Promise<void> {
    return this.#versions.save({ id, version, definition }, asStepOf(call));
  }

  async delete(versions: readonly Package[], call: CallContext): Promise<void> {
    const names = versions.map(({ name: id, version }) => this.#versions.kind.nameOf({ id, version }));
    this.#versions.requireRevisions(names, call);
    for (const name of names) await this.#versions.delete(name, asStepOf(call));
  }

  #read({ changedAt, changedBy, spec }: Stored<PackageVersion>): StoredPackage | undefined {
    const { definition, id: name, version } = spec;
    if (!this.#parsed.has(definition))
      this.#parsed.set(definition, packageSchema.safeParse({ ...definition, name, version }).data);
    const content = this.#parsed.get(definition);
    return content && { ...content, createdBy: changedBy, createdAtMs: Date.parse(changedAt) };
  }
}

/** @throws MeshError INVALID_ARGUMENT */
export function packageOf({ definition, id: name, version }: PackageVersion): Package {
  return parseInput(packageSchema, { ...definition, name, version }, "package");
}

function contentOf({ createdAtMs: _at, createdBy: _by, ...content }: StoredPackage): Package {
  return content;
}

/** The request has already begun its change, and its revision is not that of a record. */
export function asStepOf({
  beginChange: _begin,
  ifMatch: _ifMatch,
  tell: _tell,
  ...call
}: CallContext): CallContext {
  return call;
}
