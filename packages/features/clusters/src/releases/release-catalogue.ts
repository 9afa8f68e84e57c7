import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { FeatureContext, SignatureCheck, UserSignatures } from "@pi-controller/feature";
import type { FileStore } from "@pi-controller/files";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import {
  describeFileName,
  type ReleaseArchitecture,
  type ReleaseFile,
  type ReleaseFileKind,
  releaseFileSchema,
} from "../contract/k3s-release.ts";

/** The hash of a release's file: key `k3s-releases/<version>/<file name>` of the mesh document. */
const releaseRecordSchema = releaseFileSchema.extend({
  /** The user's signature over `releaseDigest`. It is needed because any member can write a record. */
  signature: z.string().max(4_096),
});
export type ReleaseRecord = z.infer<typeof releaseRecordSchema>;

export const releasesCollection = defineCollection({ name: "k3s-releases", schema: releaseRecordSchema });

export function releaseKey({ version, fileName }: Pick<ReleaseFile, "version" | "fileName">): string {
  return `${version}/${fileName}`;
}

/** A release's file with its expected hash. */
export type HashedFile = Pick<ReleaseFile, "version" | "fileName" | "sha256">;

/** Binds a file name and version to a hash, and nothing else. @returns the SHA-256 that the user signs, in hexadecimal */
function releaseDigest({ version, fileName, sha256 }: HashedFile): string {
  return hash("sha256", canonicalJson({ kind: "k3s-release", version, fileName, sha256 }));
}

/** The user who adds a file. */
export interface ReleaseAuthor extends Pick<CallContext, "signIntent"> {
  readonly requester: Pick<CallContext["requester"], "userName">;
}

export interface ReleaseCatalogueComponents extends Pick<FeatureContext, "clock" | "documents"> {
  readonly signatures: Pick<UserSignatures, "current">;
}

/** Only recorded in the signature. `isSigned` decides how long it stays valid. */
const SIGNED_FOR_MS = 1_000;

/** The files that users have signed as parts of K3s releases. */
export class ReleaseCatalogue {
  readonly #components: ReleaseCatalogueComponents;
  /** Whether the signer still has the right to add releases. */
  readonly #isSigned: SignatureCheck;

  constructor(components: ReleaseCatalogueComponents) {
    this.#components = components;
    this.#isSigned = components.signatures.current({ verb: "create", resource: "k3s-releases" });
  }

  all(): readonly ReleaseRecord[] {
    return this.#records.all();
  }

  isConfirmed(record: ReleaseRecord): Promise<boolean> {
    return this.#isSigned(record.signature, releaseDigest(record));
  }

  /** The validly signed file that nodes should install, if there is one. */
  async find(
    version: string,
    architecture: ReleaseArchitecture,
    kind: ReleaseFileKind,
  ): Promise<ReleaseRecord | undefined> {
    const records = this.all()
      .filter((record) => record.version === version && isOf(record.fileName, architecture, kind))
      // Prefer the smallest of several archives with the same images.
      .toSorted((a, b) => a.bytes - b.bytes);
    for (const record of records) if (await this.isConfirmed(record)) return record;
    return undefined;
  }

  /** @throws MeshError PERMISSION_DENIED for a login that cannot sign, such as a JWT */
  sign(file: HashedFile, author: ReleaseAuthor): Promise<string> {
    return author.signIntent(releaseDigest(file), SIGNED_FOR_MS);
  }

  /** @param signature made by `sign` */
  async put(
    file: Pick<ReleaseFile, "version" | "fileName" | "sha256" | "bytes" | "source">,
    { requester }: ReleaseAuthor,
    signature: string,
  ): Promise<ReleaseFile> {
    const added = {
      ...file,
      ...describeFileName(file.fileName),
      addedBy: requester.userName,
      addedAt: new Date(this.#components.clock.now()).toISOString(),
    };
    await this.#records.put(releaseKey(file), { ...added, signature });
    return added;
  }

  /** Signs the files of a release again. @param hashes the hashes that the user has seen */
  async confirm(version: string, hashes: readonly string[], author: ReleaseAuthor): Promise<void> {
    const records = this.#filesOf(version);
    if (records.some(({ sha256 }) => !hashes.includes(sha256))) {
      throw new MeshError("ABORTED", "The files of this release have changed: check their checksums again");
    }
    for (const record of records) await this.put(record, author, await this.sign(record, author));
  }

  /** @throws MeshError NOT_FOUND */
  async delete(version: string): Promise<void> {
    for (const record of this.#filesOf(version)) await this.#records.delete(releaseKey(record));
  }

  /** @throws MeshError NOT_FOUND */
  #filesOf(version: string): readonly ReleaseRecord[] {
    const records = this.all().filter((record) => record.version === version);
    if (records.length > 0) return records;
    throw new MeshError("NOT_FOUND", `This mesh has no files of K3s ${version}`);
  }

  get #records() {
    return this.#components.documents.mesh.collection(releasesCollection);
  }
}

function isOf(fileName: string, architecture: ReleaseArchitecture, kind: ReleaseFileKind): boolean {
  // Go by the file name, because that is signed.
  const described = describeFileName(fileName);
  return described.architecture === architecture && described.kind === kind;
}

/** The cache size for automatic downloads: about four versions of K3s. */
const KEPT_BYTES = 1024 ** 3;

export interface DropOldFilesComponents {
  readonly catalogue: { all(): readonly { readonly sha256: string }[] };
  readonly files: Pick<FileStore, "trim">;
  /** Whether another feature needs a file. */
  readonly isNeeded?: (sha256: string) => boolean;
}

/**
 * Trims this node's cache of K3s files. Files of listed releases stay, because a user added them and they may not be available
 * elsewhere.
 */
export async function dropOldFiles(
  { catalogue, files, isNeeded = () => false }: DropOldFilesComponents,
  maxBytes = KEPT_BYTES,
): Promise<void> {
  const listed = new Set(catalogue.all().map(({ sha256 }) => sha256));
  await files.trim(maxBytes, ({ sha256 }) => listed.has(sha256) || isNeeded(sha256));
}
