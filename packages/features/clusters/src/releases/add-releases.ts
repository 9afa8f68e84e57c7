// Adds K3s files to the mesh through this node: by download, upload or import.

import { createReadStream } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { requireSigner } from "@pi-controller/feature/signing";
import type { UploadedFile } from "@pi-controller/procedures/upload";
import { MeshError } from "@pi-controller/schema";
import {
  type ReleaseArchitecture,
  type ReleaseFile,
  type ReleaseTransfer,
  releaseFileNameSchema,
} from "../contract/k3s-release.ts";
import { checkComplete, type IncomingFile, storeChecked } from "./check-content.ts";
import { checksumsIn } from "./checksums.ts";
import { type OfficialFileDownloaderComponents, storeDownload } from "./official-file-downloader.ts";
import type { HashedFile, ReleaseAuthor, ReleaseCatalogue } from "./release-catalogue.ts";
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
 * Starts downloading a release. Resolves once its hashes are known and signed.
 *
 * @throws MeshError NOT_FOUND for an unknown release, UNAVAILABLE without internet, RESOURCE_EXHAUSTED
 */
export async function beginDownload(
  components: AddReleasesComponents,
  version: string,
  architectures: readonly ReleaseArchitecture[],
  author: ReleaseAuthor,
): Promise<ReleaseTransfer[]> {
  const { catalogue, files, transfers, website } = components;
  const wanted: (HashedFile & { readonly signature: string })[] = [];
  for (const architecture of new Set(architectures)) {
    const hashes = await website.checksums(version, architecture, AbortSignal.timeout(CHECKSUMS_WITHIN_MS));
    for (const fileName of fileNamesOf(architecture)) {
      const sha256 = hashes.get(fileName);
      if (sha256 === undefined) {
        throw new MeshError("NOT_FOUND", `Release ${version} has no checksum for ${fileName}`);
      }
      const file = { version, fileName, sha256 };
      wanted.push({ ...file, signature: await catalogue.sign(file, author) });
    }
  }
  return transfers.begin(
    wanted.map(({ fileName, sha256, signature }) => ({
      transfer: { version, fileName, source: "download", totalBytes: null },
      work: async (running) => {
        const known = files.list().find((file) => file.sha256 === sha256);
        const file = known ?? (await storeDownload(components, { version, fileName, sha256 }, running));
        await catalogue.put({ version, fileName, ...file, source: "download" }, author, signature);
      },
    })),
  );
}

/** @throws MeshError INVALID_ARGUMENT if the content does not match the file's name; as `FileStore.add` */
export async function storeUpload(
  components: AddReleasesComponents,
  { version, fileName, sha256 }: Named & { readonly sha256?: string | undefined },
  { bytes, content }: UploadedFile,
  author: ReleaseAuthor,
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
  author: ReleaseAuthor,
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
  author: ReleaseAuthor,
  transfer: RunningTransfer,
): Promise<ReleaseFile> {
  const { version, fileName } = incoming;
  const before = new Set(files.list().map(({ sha256 }) => sha256));
  const file = await storeChecked(files, incoming, transfer);
  try {
    if (incoming.sha256 === undefined) {
      await checkComplete(files.pathOf(file.sha256), file.bytes, fileName, transfer.signal);
    }
    const signature = await catalogue.sign({ version, fileName, sha256: file.sha256 }, author);
    return await catalogue.put({ version, fileName, ...file, source: "upload" }, author, signature);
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
