// Adds K3s files to the mesh through this node: by download, upload or import.

import { createReadStream } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { requireSigner } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import type { UploadedFile } from "@pi-controller/procedures/upload";
import { MeshError } from "@pi-controller/schema";
import {
  describeFileName,
  type ReleaseArchitecture,
  type ReleaseFile,
  type ReleaseTransfer,
  releaseFileNameSchema,
} from "../contract/k3s-release.ts";
import { checkComplete, type IncomingFile, storeChecked } from "./check-content.ts";
import { checksumsIn } from "./checksums.ts";
import { type OfficialFileDownloaderComponents, storeDownload } from "./official-file-downloader.ts";
import type { HashedFile, ReleaseCatalogue } from "./release-catalogue.ts";
import type { ReleaseTransfers, RunningTransfer } from "./release-transfers.ts";
import { fileNamesOf } from "./release-website.ts";

export interface AddReleasesComponents extends Pick<OfficialFileDownloaderComponents, "files" | "website"> {
  readonly catalogue: ReleaseCatalogue;
  readonly transfers: ReleaseTransfers;
  /** The directory into which users copy files by hand. */
  readonly importDirectory: string;
}

type Named = Pick<ReleaseFile, "version" | "fileName">;

/** The timeout for fetching a release's checksums, which are small. */
const CHECKSUMS_WITHIN_MS = 6_000;

/**
 * Starts downloading a release. Resolves once its hashes are known.
 *
 * @throws MeshError NOT_FOUND for an unknown release, UNAVAILABLE without internet, RESOURCE_EXHAUSTED
 */
export async function beginDownload(
  components: AddReleasesComponents,
  version: string,
  architectures: readonly ReleaseArchitecture[],
  author: CallContext,
): Promise<ReleaseTransfer[]> {
  const { catalogue, files, transfers, website } = components;
  await requireSigner(author);
  const wanted: HashedFile[] = [];
  for (const architecture of new Set(architectures)) {
    const hashes = await website.checksums(version, architecture, AbortSignal.timeout(CHECKSUMS_WITHIN_MS));
    for (const fileName of fileNamesOf(architecture)) {
      const sha256 = hashes.get(fileName);
      if (sha256 === undefined) {
        throw new MeshError("NOT_FOUND", `Release ${version} has no checksum for ${fileName}`);
      }
      wanted.push({ version, fileName, sha256 });
    }
  }
  return transfers.begin(
    wanted.map(({ fileName, sha256 }) => ({
      transfer: { version, fileName, source: "download", totalBytes: null },
      work: async (running) => {
        const known = files.list().find((file) => file.sha256 === sha256);
        const file = known ?? (await storeDownload(components, { version, fileName, sha256 }, running));
        await catalogue.add({ version, fileName, ...file, source: "download" }, author);
      },
    })),
  );
}

/** @throws MeshError INVALID_ARGUMENT if the content does not match the file's name; as `FileStore.add` */
export async function storeUpload(
  components: AddReleasesComponents,
  { version, fileName, sha256 }: Named & { readonly sha256?: string | undefined },
  { bytes, content }: UploadedFile,
  author: CallContext,
): Promise<ReleaseFile> {
  // Fail before the upload if the user cannot sign.
  await requireSigner(author);
  const transfer = { version, fileName, source: "upload", totalBytes: bytes ?? null } as const;
  return components.transfers.run(transfer, (running) =>
    take(components, { version, fileName, content, bytes, sha256 }, author, running),
  );
}

/** Starts importing files that a user copied to this node. @throws MeshError FAILED_PRECONDITION if there are none */
export async function beginImport(
  components: AddReleasesComponents,
  version: string,
  author: CallContext,
): Promise<ReleaseTransfer[]> {
  const { importDirectory, transfers } = components;
  const found = await findImportFiles(importDirectory, version);
  await requireSigner(author);
  return transfers.begin(
    found.map(({ bytes, fileName, path, sha256 }) => ({
      transfer: { version, fileName, source: "import", totalBytes: bytes },
      work: (running) =>
        take(components, { version, fileName, content: contentOf(path), bytes, sha256 }, author, running),
    })),
  );
}

/** Stores a file that a user supplied, and adds it to the catalogue. */
async function take(
  { catalogue, files }: AddReleasesComponents,
  incoming: Named & IncomingFile,
  author: CallContext,
  transfer: RunningTransfer,
): Promise<ReleaseFile> {
  const { version, fileName } = incoming;
  const before = new Set(files.list().map(({ sha256 }) => sha256));
  const file = await storeChecked(files, incoming, transfer);
  try {
    if (incoming.sha256 === undefined) {
      await checkComplete(files.pathOf(file.sha256), file.bytes, fileName, transfer.signal);
    }
    const added = await catalogue.add({ version, fileName, ...file, source: "upload" }, author);
    return { ...added, ...describeFileName(fileName) };
  } catch (error) {
    if (!before.has(file.sha256)) await files.remove(file.sha256);
    throw error;
  }
}

/** Opens the file only when it is read. */
async function* contentOf(path: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path) as AsyncIterable<Buffer>;
}

interface ImportFile {
  readonly fileName: string;
  readonly path: string;
  readonly bytes: number;
  /** From a `sha256sum-*.txt` in the same folder. */
  readonly sha256: string | undefined;
}

/**
 * Finds the files of a release that a user copied to this node: in a folder named after the version, or else in the directory
 * itself.
 *
 * @throws MeshError FAILED_PRECONDITION that says where to put them; as `checksumsIn`
 */
async function findImportFiles(directory: string, version: string): Promise<readonly ImportFile[]> {
  for (const place of [join(directory, version), directory]) {
    const names = await readdir(place).catch(() => []);
    const files = names.filter((name) => releaseFileNameSchema.safeParse(name).success);
    if (files.length === 0) continue;
    const hashes = await checksumsIn(place, names, files);
    return Promise.all(
      files.map(async (fileName) => {
        const path = join(place, fileName);
        return { fileName, path, bytes: (await stat(path)).size, sha256: hashes.get(fileName) };
      }),
    );
  }
  const message = `No K3s files found in ${directory}: copy k3s-arm64, k3s-airgap-images-arm64.tar.zst and sha256sum-arm64.txt there`;
  throw new MeshError("FAILED_PRECONDITION", message);
}
