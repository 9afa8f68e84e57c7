import { FileCatalogue, type FileCatalogueContext } from "@pi-controller/feature/file-catalogue";
import type { FileStore } from "@pi-controller/files";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import {
  describeFileName,
  type ReleaseArchitecture,
  type ReleaseFile,
  type ReleaseFileKind,
  releaseFiles,
} from "../contract/k3s-release.ts";
import { formerReleases } from "../migrations/former-releases.ts";

type ListedFile = z.infer<typeof releaseFiles.spec>;

/** A release's file with its expected hash. */
export type HashedFile = Pick<ReleaseFile, "version" | "fileName" | "sha256">;

/** The files that users have signed as parts of K3s releases. */
export class ReleaseCatalogue extends FileCatalogue<ListedFile> {
  constructor(context: FileCatalogueContext) {
    super(context, releaseFiles, {
      recordKind: "k3s-release",
      describe: ({ fileName, sha256, version }) => `K3s release ${version} (${fileName}, SHA-256 ${sha256})`,
      formerly: formerReleases,
    });
  }

  /** The confirmed file that nodes should install, if there is one. */
  async find(
    version: string,
    architecture: ReleaseArchitecture,
    kind: ReleaseFileKind,
  ): Promise<ListedFile | undefined> {
    const files = (await this.confirmed()).filter(
      (file) => file.version === version && isOf(file.fileName, architecture, kind),
    );
    // Prefer the smallest of several archives with the same images.
    return files.toSorted((a, b) => a.bytes - b.bytes)[0];
  }

  /** Signs the files of a release again. @param hashes the hashes that the user has seen */
  async confirm(version: string, hashes: readonly string[], call: CallContext): Promise<void> {
    const files = this.all().filter((file) => file.version === version);
    if (files.length === 0) throw notFound(version);
    if (files.some(({ sha256 }) => !hashes.includes(sha256))) {
      throw new MeshError("ABORTED", "The files of this release have changed: check their checksums again");
    }
    for (const file of files) await this.add(file, call);
  }

  /** @throws MeshError NOT_FOUND */
  async delete(version: string, call: CallContext): Promise<void> {
    if (!(await this.deleteVersion(version, call))) throw notFound(version);
  }
}

function notFound(version: string): MeshError {
  return new MeshError("NOT_FOUND", `This mesh has no files of K3s ${version}`);
}

function isOf(fileName: string, architecture: ReleaseArchitecture, kind: ReleaseFileKind): boolean {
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
