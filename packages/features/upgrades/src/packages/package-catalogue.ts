import type { Documents } from "@pi-controller/document";
import type { FileStore } from "@pi-controller/files";
import { comparePackageVersions } from "@pi-controller/hosts/package";
import type { Logger, Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { PeerPackage } from "../contract/index.ts";
import {
  type PackageRecord,
  packageDigest,
  packageKey,
  packagesCollection,
  type SignedPackage,
} from "./package-records.ts";

/** The user who adds a package. */
export interface PackageAuthor {
  readonly requester: { readonly userName: string };
  /** See `CallContext`. */
  signIntent(digest: string, validForMs: number): Promise<string>;
}

export interface PackageCatalogueComponents {
  readonly documents: Pick<Documents, "mesh">;
  readonly files: Pick<FileStore, "keep" | "remove">;
  readonly logger: Logger;
  readonly now: () => number;
  /** Whether the signer still has the right to add packages. */
  readonly isSigned: (signature: string, digest: string) => Promise<boolean>;
}

/** Only recorded in the signature. `isSigned` decides how long it stays valid. */
export const SIGNED_FOR_MS = 1_000;

/** The files that users have signed as Pi-Controller packages. */
export class PackageCatalogue {
  readonly #components: PackageCatalogueComponents;

  constructor(components: PackageCatalogueComponents) {
    this.#components = components;
  }

  /** The newest version first. */
  all(): readonly PackageRecord[] {
    return this.#records.all().toSorted((a, b) => comparePackageVersions(b.version, a.version));
  }

  isConfirmed(record: PackageRecord): Promise<boolean> {
    return this.#components.isSigned(record.signature, packageDigest(record));
  }

  async confirmed(): Promise<readonly PackageRecord[]> {
    const records = this.all();
    const confirmed = await Promise.all(records.map((record) => this.isConfirmed(record)));
    return records.filter((_, index) => confirmed[index] === true);
  }

  /** @throws MeshError PERMISSION_DENIED for a login that cannot sign, such as a JWT */
  async put(file: SignedPackage, author: PackageAuthor): Promise<PeerPackage> {
    const added = {
      ...file,
      addedBy: author.requester.userName,
      addedAt: new Date(this.#components.now()).toISOString(),
    };
    const signature = await author.signIntent(packageDigest(file), SIGNED_FOR_MS);
    await this.#records.put(packageKey(file), { ...added, signature });
    return added;
  }

  /** @throws MeshError NOT_FOUND */
  async delete(version: string): Promise<void> {
    const records = this.all().filter((record) => record.version === version);
    if (records.length === 0)
      throw new MeshError("NOT_FOUND", `This mesh has no packages for version ${version}`);
    for (const record of records) await this.#records.delete(packageKey(record));
  }

  /**
   * Keeps listed files on this node's disk, and removes them once they are unlisted. Unsigned records are ignored, or any member
   * could have another file removed by listing and unlisting its hash.
   */
  async watch(): Promise<Unsubscribe> {
    const { files, logger } = this.#components;
    const known = new Map<string, string>();
    const learn = async (record: PackageRecord) => {
      if (await this.isConfirmed(record)) known.set(packageKey(record), record.sha256);
    };
    await Promise.all(this.all().map(learn));
    const isListed = (sha256: string) => this.all().some((record) => record.sha256 === sha256);
    const unsubscribe = this.#records.observe((changes) => {
      for (const { id, value } of changes) {
        const before = known.get(id);
        if (value !== undefined) {
          learn(value).catch((error: unknown) =>
            logger.warn({ error }, "Could not verify a package's signature"),
          );
        }
        if (before === undefined || value?.sha256 === before) continue;
        known.delete(id);
        if (isListed(before)) continue;
        files.remove(before).catch((error: unknown) => {
          logger.warn({ error, sha256: before }, "Could not remove a deleted package from the disk");
        });
      }
    });
    const release = files.keep(({ sha256 }) => isListed(sha256));
    return () => {
      unsubscribe();
      release();
    };
  }

  get #records() {
    return this.#components.documents.mesh.collection(packagesCollection);
  }
}
