import { FileCatalogue, type FileCatalogueContext } from "@pi-controller/feature/file-catalogue";
import { comparePackageVersions } from "@pi-controller/hosts/package";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { type PeerPackage, peerPackages, type SignedPackage } from "../contract/index.ts";
import { formerPackages } from "../migrations/former-packages.ts";

/** The files that users have signed as Pi-Controller packages. */
export class PackageCatalogue extends FileCatalogue<SignedPackage> {
  constructor(context: FileCatalogueContext) {
    super(context, peerPackages, {
      recordKind: "upgrade-package",
      describe: ({ architecture, sha256, version }) =>
        `Pi-Controller ${version} (${architecture}, SHA-256 ${sha256})`,
      formerly: formerPackages,
    });
  }

  /** The newest version first. */
  override all(): PeerPackage[] {
    return super.all().sort((a, b) => comparePackageVersions(b.version, a.version));
  }

  /** @throws MeshError NOT_FOUND */
  async delete(version: string, call: CallContext): Promise<void> {
    if (!(await this.deleteVersion(version, call)))
      throw new MeshError("NOT_FOUND", `This mesh has no packages for version ${version}`);
  }
}
