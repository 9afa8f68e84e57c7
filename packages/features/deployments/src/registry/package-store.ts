import { canonicalJson } from "@pi-controller/document";
import type * as z from "zod";
import type { AppliedPackage } from "../contract/packages.ts";
import type { DeploymentsContext } from "../ports.ts";
import { type Package, packageSchema } from "./model.ts";
import { dependencyText, requireDependencies } from "./package-rules.ts";
import { packagesCollection } from "./records.ts";
import { authorShape, SignedRecords, type SignedRecordsComponents, type Signer } from "./signed-records.ts";

const storedPackageSchema = packageSchema.extend(authorShape);
export type StoredPackage = z.infer<typeof storedPackageSchema>;

export type PackageStoreComponents = SignedRecordsComponents & Pick<DeploymentsContext, "now">;

/** Reads and writes the signed packages in the mesh document. Deployments have their own copies, so nothing here changes what runs. */
export class PackageStore {
  readonly #components: PackageStoreComponents;
  readonly #packages: SignedRecords<StoredPackage>;

  constructor(components: PackageStoreComponents) {
    this.#components = components;
    this.#packages = new SignedRecords(components, {
      collection: packagesCollection,
      schema: storedPackageSchema,
      idOf: dependencyText,
    });
  }

  /** Every version of every package. */
  all(): Promise<StoredPackage[]> {
    return this.#packages.read();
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

  /** @throws MeshError as `SignedRecords.put` */
  put(added: Package, call: Signer): Promise<void> {
    const author = { createdBy: call.requester.userName, createdAtMs: Math.round(this.#components.now()) };
    return this.#packages.put({ ...added, ...author }, call);
  }

  delete(versions: readonly StoredPackage[]): Promise<void> {
    return this.#packages.delete(versions);
  }
}

export function contentOf({ createdAtMs: _at, createdBy: _by, ...content }: StoredPackage): Package {
  return content;
}
