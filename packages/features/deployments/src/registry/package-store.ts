import { canonicalJson } from "@pi-controller/document";
import type * as z from "zod";
import type { AppliedPackage } from "../contract/packages.ts";
import type { DeploymentsContext } from "../ports.ts";
import { type Package, packageSchema } from "./model.ts";
import { dependencyText, requireDependencies } from "./package-rules.ts";
import { authorShape, contentReader, type Signer, textOf } from "./record-content.ts";
import type { SignedRecord } from "./records.ts";
import type { SignedRegistry } from "./signed-registry.ts";

const storedPackageSchema = packageSchema.extend(authorShape);
export type StoredPackage = z.infer<typeof storedPackageSchema>;

export interface PackageStoreComponents extends Pick<DeploymentsContext, "logger" | "now"> {
  readonly signed: Pick<SignedRegistry, "packages">;
}

/** Reads and writes the signed packages in the mesh document. Deployments have their own copies, so nothing here changes what runs. */
export class PackageStore {
  readonly #components: PackageStoreComponents;
  readonly #contentOf: (record: SignedRecord) => StoredPackage | undefined;

  constructor(components: PackageStoreComponents) {
    this.#components = components;
    this.#contentOf = contentReader(storedPackageSchema, components.logger);
  }

  /** Every version of every package. */
  async all(): Promise<StoredPackage[]> {
    const { inEffect } = await this.#components.signed.packages.read();
    return inEffect.flatMap((record) => this.#contentOf(record) ?? []);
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

  /** @throws MeshError as `SignedCollection.put` */
  put(added: Package, { requester, signIntent }: Signer): Promise<void> {
    const author = { createdBy: requester.userName, createdAtMs: Math.round(this.#components.now()) };
    const text = textOf(storedPackageSchema, { ...added, ...author });
    return this.#components.signed.packages.put({ text }, { signIntent });
  }

  async delete(versions: readonly StoredPackage[]): Promise<void> {
    const { packages } = this.#components.signed;
    await Promise.all(versions.map((each) => packages.delete(dependencyText(each))));
  }
}

export function contentOf({ createdAtMs: _at, createdBy: _by, ...content }: StoredPackage): Package {
  return content;
}
