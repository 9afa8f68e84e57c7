import type { FeatureContext } from "@pi-controller/feature";
import { SignedFiles, type SignedFilesComponents } from "@pi-controller/feature/signed-files";
import type { Signer } from "@pi-controller/feature/signing";
import { comparePackageVersions } from "@pi-controller/hosts/package";
import { MeshError } from "@pi-controller/schema";
import { deletePackages, type PeerPackage } from "../contract/index.ts";
import {
  type PackageRecord,
  packageDigest,
  packageKey,
  packagesCollection,
  type SignedPackage,
} from "./package-records.ts";

/** The user who adds a package. */
export interface PackageAuthor extends Signer {
  readonly requester: { readonly userName: string };
}

export type PackageCatalogueComponents = SignedFilesComponents & Pick<FeatureContext, "calls">;

/** The files that users have signed as Pi-Controller packages. */
export class PackageCatalogue extends SignedFiles<PackageRecord> {
  readonly #components: PackageCatalogueComponents;

  constructor(components: PackageCatalogueComponents) {
    super(components, {
      kind: "upgrade-package",
      collection: packagesCollection,
      digestOf: packageDigest,
      keyOf: packageKey,
      rightsOf: () => [{ verb: "create", resource: "upgrades" }],
      describe: ({ architecture, sha256, version }) =>
        `Pi-Controller ${version} (${architecture}, SHA-256 ${sha256})`,
      removerOf:
        ({ version }) =>
        (call) =>
          components.calls.call(deletePackages, { version }, call),
    });
    this.#components = components;
  }

  /** The newest version first. */
  override all(): readonly PackageRecord[] {
    return super.all().toSorted((a, b) => comparePackageVersions(b.version, a.version));
  }

  /** @throws MeshError as `SignedCollection.put` */
  async put(file: SignedPackage, author: PackageAuthor): Promise<PeerPackage> {
    const added = {
      ...file,
      addedBy: author.requester.userName,
      addedAt: new Date(this.#components.clock.now()).toISOString(),
    };
    await this.records.put(added, author);
    return added;
  }

  /** @throws MeshError NOT_FOUND */
  async delete(version: string): Promise<void> {
    if (!(await this.deleteVersion(version)))
      throw new MeshError("NOT_FOUND", `This mesh has no packages for version ${version}`);
  }
}
