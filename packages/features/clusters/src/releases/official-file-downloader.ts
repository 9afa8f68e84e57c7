import type { FeatureContext, KnownNodes } from "@pi-controller/feature";
import { type StoredFile, type TransferOptions, throwIfCancelled } from "@pi-controller/files";
import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { askPeer, type PeerOutput, peerMethod, serveMethod } from "@pi-controller/mesh";
import { abortable, RecentMap, rendezvousOrder, sleep, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { describeFileName, releaseFileNameSchema, releaseFiles } from "../contract/k3s-release.ts";
import { storeChecked } from "./check-content.ts";
import type { HashedFile } from "./release-catalogue.ts";
import type { RunningTransfer } from "./release-transfers.ts";
import type { ReleaseWebsite } from "./release-website.ts";

export interface OfficialFileDownloaderComponents
  extends Pick<FeatureContext, "clock" | "files" | "network"> {
  readonly nodes: Pick<KnownNodes, "all" | "isAlive">;
  readonly website: Pick<ReleaseWebsite, "checksums" | "file">;
}

/** Asks a node to download a file, and to report its progress. */
const obtainMethod = peerMethod({
  name: "k3s-releases.obtain",
  input: z.strictObject({ version: k3sVersionSchema, fileName: releaseFileNameSchema }),
  output: z.object({ bytes: z.int().positive().nullable(), doneBytes: z.int(), isHere: z.boolean() }),
  maxRequestBytes: 1_024,
});
type Progress = PeerOutput<typeof obtainMethod>;

const TIMEOUT_MS = 20_000;
const ASK_AGAIN_MS = 1_000;
/** For this long, a failed download is reported to nodes that ask, so that they try elsewhere. */
const REPORT_FAILURE_MS = 5 * ASK_AGAIN_MS;
/** After this long, another node's download counts as failed, whatever progress that node reports. */
const MAX_WAIT_MS = 30 * 60_000;
const CHECKSUMS_WITHIN_MS = 10_000;
/** How many other nodes are asked before this one downloads the file itself. */
const MAX_ASKED = 3;
const MAX_FAILURES = 64;

interface Download {
  readonly done: Promise<StoredFile>;
  readonly progress: { bytes: number | null; doneBytes: number };
}

/**
 * Downloads release files that nobody has uploaded to the mesh. All nodes that need a file ask the same node for it, so that
 * it comes from the internet only once.
 */
export class OfficialFileDownloader {
  readonly #components: OfficialFileDownloaderComponents;
  readonly #downloads = new Map<string, Download>();
  /** When each download last failed, by the monotonic clock. */
  readonly #failures = new RecentMap<string, number>(MAX_FAILURES);
  readonly #stopping = new AbortController();

  constructor(components: OfficialFileDownloaderComponents) {
    this.#components = components;
  }

  /** Answers other nodes' requests. May be called before the network starts. */
  serve(): Unsubscribe {
    const { network } = this.#components;
    const unsubscribe = serveMethod(network, obtainMethod, (file) => this.#obtain(file));
    return () => {
      unsubscribe();
      this.#stopping.abort(new MeshError("CANCELLED", "The peer is shutting down"));
    };
  }

  /** @returns the file's path. @throws MeshError as `FileStore.fetch` */
  async fetch(file: HashedFile, options: TransferOptions): Promise<string> {
    const { files, network, nodes } = this.#components;
    const here = files.list().find(({ sha256 }) => sha256 === file.sha256);
    if (here !== undefined) return files.fetch(here, options);
    const alive = nodes.all().filter((node) => nodes.isAlive(node));
    // All nodes compute the same order, and it differs by file, which spreads the downloads.
    const inTurn = rendezvousOrder(`${file.sha256} `, alive);
    for (const node of inTurn.slice(0, MAX_ASKED)) {
      if (node === network.self) break;
      const path = await this.#fetchThrough(node, file, options);
      if (path !== undefined) return path;
    }
    // The download outlives this call, because other nodes may be waiting for it.
    const { done } = this.#beginDownload(file, options.onProgress);
    const { sha256 } = await abortable(done, options.signal).catch((error: unknown) => {
      throwIfCancelled(options.signal);
      throw error;
    });
    return files.pathOf(sha256);
  }

  /** @returns the file's path, or undefined if that node cannot get it, takes too long, or does not deliver what it has reported */
  async #fetchThrough(
    node: NodeId,
    { version, fileName, sha256 }: HashedFile,
    transfer: TransferOptions,
  ): Promise<string | undefined> {
    const { clock, files, network } = this.#components;
    const { onProgress, signal } = transfer;
    const deadlineMs = clock.monotonic() + MAX_WAIT_MS;
    const options = { timeoutMs: TIMEOUT_MS, signal };
    try {
      for (;;) {
        const { bytes, doneBytes, isHere } = await askPeer(
          network,
          node,
          obtainMethod,
          { version, fileName },
          options,
        );
        if (isHere) return bytes === null ? undefined : await files.fetch({ sha256, bytes }, transfer);
        if (clock.monotonic() >= deadlineMs) return undefined;
        onProgress?.(doneBytes);
        await sleep(clock, ASK_AGAIN_MS, signal);
      }
    } catch (error) {
      throwIfCancelled(signal);
      if (!(error instanceof MeshError)) throw error;
      return undefined;
    }
  }

  /** Handles another node's request. That node chooses only the name; the hash comes from K3s. */
  async #obtain({ version, fileName }: Omit<HashedFile, "sha256">): Promise<Progress> {
    const { clock, files, website } = this.#components;
    const key = releaseFiles.nameOf({ version, fileName });
    const running = this.#downloads.get(key);
    if (running !== undefined) return { ...running.progress, isHere: false };
    const hasFailed =
      clock.monotonic() - (this.#failures.get(key) ?? Number.NEGATIVE_INFINITY) < REPORT_FAILURE_MS;
    const within = AbortSignal.timeout(CHECKSUMS_WITHIN_MS);
    const hashes = await website.checksums(version, describeFileName(fileName).architecture, within);
    const sha256 = hashes.get(fileName);
    if (sha256 === undefined) throw new MeshError("NOT_FOUND", `${version} has no checksum for ${fileName}`);
    const here = files.list().find((file) => file.sha256 === sha256);
    if (here !== undefined) return { bytes: here.bytes, doneBytes: here.bytes, isHere: true };
    if (hasFailed) throw new MeshError("UNAVAILABLE", `This node could not download ${fileName}`);
    const { progress } = this.#beginDownload({ version, fileName, sha256 });
    return { ...progress, isHere: false };
  }

  #beginDownload(file: HashedFile, onProgress?: TransferOptions["onProgress"]): Download {
    const { clock } = this.#components;
    const key = releaseFiles.nameOf(file);
    const running = this.#downloads.get(key);
    if (running !== undefined) return running;
    const progress: Download["progress"] = { bytes: null, doneBytes: 0 };
    const done = storeDownload(this.#components, file, {
      signal: this.#stopping.signal,
      onSize(bytes) {
        progress.bytes = bytes;
      },
      onProgress(doneBytes) {
        progress.doneBytes = doneBytes;
        onProgress?.(doneBytes);
      },
    }).finally(() => this.#downloads.delete(key));
    // Callers that wait for it get the error; other nodes hear of it when they ask again.
    done.catch(() => this.#failures.set(key, clock.monotonic()));
    this.#downloads.set(key, { done, progress });
    return { done, progress };
  }
}

/** Stores a file from K3s' web site. @throws MeshError as `ReleaseWebsite.file` and `FileStore.add` */
export async function storeDownload(
  { files, website }: Pick<OfficialFileDownloaderComponents, "files" | "website">,
  { version, fileName, sha256 }: HashedFile,
  transfer: RunningTransfer,
): Promise<StoredFile> {
  const { bytes, close, content } = await website.file(version, fileName, transfer.signal);
  transfer.onSize(bytes);
  try {
    return await storeChecked(files, { fileName, content, bytes: bytes ?? undefined, sha256 }, transfer);
  } finally {
    close();
  }
}
