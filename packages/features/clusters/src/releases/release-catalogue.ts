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

/** Which hash a file of a release has: key `k3s-releases/<version>/<file name>` of the mesh document. */
const releaseRecordSchema = releaseFileSchema.extend({
  /** Of the user who added it, under `releaseDigest`: any member could write a record. */
  signature: z.string().max(4_096),
});
export type ReleaseRecord = z.infer<typeof releaseRecordSchema>;

export const releasesCollection = defineCollection({ name: "k3s-releases", schema: releaseRecordSchema });

export function releaseKey({ version, fileName }: Pick<ReleaseFile, "version" | "fileName">): string {
  return `${version}/${fileName}`;
}

/** A file of a release, with the hash that it has to have. */
export type HashedFile = Pick<ReleaseFile, "version" | "fileName" | "sha256">;

/** What a user signs who adds a file: that it is this one, and nothing else. @returns SHA-256, hexadecimal */
function releaseDigest({ version, fileName, sha256 }: HashedFile): string {
  return hash("sha256", canonicalJson({ kind: "k3s-release", version, fileName, sha256 }));
}

/** Who adds files, as far as the catalogue has to know them. */
export interface ReleaseAuthor extends Pick<CallContext, "signIntent"> {
  readonly requester: Pick<CallContext["requester"], "userName">;
}

export interface ReleaseCatalogueComponents extends Pick<FeatureContext, "clock" | "documents"> {
  readonly signatures: Pick<UserSignatures, "current">;
}

/** For the record alone: what a signature is worth later is decided by `isSigned`. */
const SIGNED_FOR_MS = 1_000;

/** Which files belong to which release, as users have signed it. */
export class ReleaseCatalogue {
  readonly #components: ReleaseCatalogueComponents;
  /** Whether a user made this signature who may add releases still. */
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

  /** The file of a release that nodes are to install, if somebody stands behind one. */
  async find(
    version: string,
    architecture: ReleaseArchitecture,
    kind: ReleaseFileKind,
  ): Promise<ReleaseRecord | undefined> {
    const records = this.all()
      .filter((record) => record.version === version && isOf(record.fileName, architecture, kind))
      // The smallest of several archives of the same images.
      .toSorted((a, b) => a.bytes - b.bytes);
    for (const record of records) if (await this.isConfirmed(record)) return record;
    return undefined;
  }

  /** @throws MeshError PERMISSION_DENIED for somebody who cannot sign, such as a login by OpenID */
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

  /** Signs the files of a release anew. @param hashes that the user has seen */
  async confirm(version: string, hashes: readonly string[], author: ReleaseAuthor): Promise<void> {
    const records = this.#filesOf(version);
    if (records.some(({ sha256 }) => !hashes.includes(sha256))) {
      throw new MeshError(
        "ABORTED",
        "The files of this release were changed in the meantime: check their hashes again",
      );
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
  // By its name, which is signed.
  const described = describeFileName(fileName);
  return described.architecture === architecture && described.kind === kind;
}

/** Of what clusters have downloaded by themselves: about four versions of K3s. */
const KEPT_BYTES = 1024 ** 3;

export interface DropOldFilesComponents {
  readonly catalogue: { all(): readonly { readonly sha256: string }[] };
  readonly files: Pick<FileStore, "trim">;
  /** Whether somebody else than clusters needs a file. */
  readonly isNeeded?: (sha256: string) => boolean;
}

/**
 * Bounds what this node keeps for its next cluster. Files of listed releases stay: somebody has put them into the mesh, and
 * they may be had nowhere else.
 */
export async function dropOldFiles(
  { catalogue, files, isNeeded = () => false }: DropOldFilesComponents,
  maxBytes = KEPT_BYTES,
): Promise<void> {
  const listed = new Set(catalogue.all().map(({ sha256 }) => sha256));
  await files.trim(maxBytes, ({ sha256 }) => listed.has(sha256) || isNeeded(sha256));
}
