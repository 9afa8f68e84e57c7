import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import { SignedFiles, type SignedFilesComponents } from "@pi-controller/feature/signed-files";
import { signRecord } from "@pi-controller/feature/signing";
import type { FileStore } from "@pi-controller/files";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import {
  deleteRelease,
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
type ReleaseRecord = z.infer<typeof releaseRecordSchema>;

const releasesCollection = defineCollection({
  name: "k3s-releases",
  backup: { omitted: "program" },
  schema: releaseRecordSchema,
});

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

export type ReleaseCatalogueComponents = SignedFilesComponents & Pick<FeatureContext, "calls">;

/** The files that users have signed as parts of K3s releases. */
export class ReleaseCatalogue extends SignedFiles<ReleaseRecord> {
  readonly #components: ReleaseCatalogueComponents;

  constructor(components: ReleaseCatalogueComponents) {
    super(components, {
      kind: "k3s-release",
      collection: releasesCollection,
      digestOf: releaseDigest,
      keyOf: releaseKey,
      rightsOf: () => [{ verb: "create", resource: "k3s-releases" }],
      describe: ({ fileName, sha256, version }) => `K3s release ${version} (${fileName}, SHA-256 ${sha256})`,
      removerOf:
        ({ version }) =>
        (call) =>
          components.calls.call(deleteRelease, { version }, call),
    });
    this.#components = components;
  }

  /** The validly signed file that nodes should install, if there is one. */
  async find(
    version: string,
    architecture: ReleaseArchitecture,
    kind: ReleaseFileKind,
  ): Promise<ReleaseRecord | undefined> {
    const files = (await this.confirmed()).filter(
      (record) => record.version === version && isOf(record.fileName, architecture, kind),
    );
    // Prefer the smallest of several archives with the same images.
    return files.toSorted((a, b) => a.bytes - b.bytes)[0];
  }

  /** A download is signed before it starts, because it can outlast the login. @throws MeshError as `signRecord` */
  sign(file: HashedFile, author: ReleaseAuthor): Promise<string> {
    return signRecord(author, releaseDigest(file));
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
    await this.store({ ...added, signature });
    return added;
  }

  /** Signs the files of a release again. @param hashes the hashes that the user has seen */
  async confirm(version: string, hashes: readonly string[], author: ReleaseAuthor): Promise<void> {
    const records = this.all().filter((record) => record.version === version);
    if (records.length === 0) throw notFound(version);
    if (records.some(({ sha256 }) => !hashes.includes(sha256))) {
      throw new MeshError("ABORTED", "The files of this release have changed: check their checksums again");
    }
    for (const record of records) await this.records.renew(record, author);
  }

  /** @throws MeshError NOT_FOUND */
  async delete(version: string): Promise<void> {
    if (!(await this.deleteVersion(version))) throw notFound(version);
  }
}

function notFound(version: string): MeshError {
  return new MeshError("NOT_FOUND", `This mesh has no files of K3s ${version}`);
}

function isOf(fileName: string, architecture: ReleaseArchitecture, kind: ReleaseFileKind): boolean {
  // Go by the file name, because that is signed.
  const described = describeFileName(fileName);
  return described.architecture === architecture && described.kind === kind;
}

/** The cache size for automatic downloads: about four versions of K3s. */
export const KEPT_BYTES = 1024 ** 3;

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
