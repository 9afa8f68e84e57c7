import type { FeatureContext, KnownNodes } from "@pi-controller/feature";
import { type StoredFile, type TransferOptions, throwIfCancelled } from "@pi-controller/files";
import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { encodeJson, readPayload } from "@pi-controller/mesh";
import { abortable, RecentMap, rendezvousOrder, sleep, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { describeFileName, releaseFileNameSchema } from "../contract/k3s-release.ts";
import { storeChecked } from "./check-content.ts";
import { type HashedFile, releaseKey } from "./release-catalogue.ts";
import type { RunningTransfer } from "./release-transfers.ts";
import type { ReleaseWebsite } from "./release-website.ts";

export interface OfficialFilesComponents extends Pick<FeatureContext, "clock" | "files" | "network"> {
  readonly nodes: Pick<KnownNodes, "all" | "isAlive">;
  readonly website: Pick<ReleaseWebsite, "checksums" | "file">;
}

export interface OfficialFiles {
  /** May be called before the network starts. */
  serve(): Unsubscribe;
  /** @returns the path. @throws MeshError as `FileStore.fetch` */
  fetch(file: HashedFile, options: TransferOptions): Promise<string>;
}

/** Asks a node to download a file, and how far it is. */
const OBTAIN_METHOD = "k3s-releases.obtain";
const questionSchema = z.strictObject({ version: k3sVersionSchema, fileName: releaseFileNameSchema });
const answerSchema = z.object({
  bytes: z.int().positive().nullable(),
  doneBytes: z.int(),
  isHere: z.boolean(),
});
type Progress = z.infer<typeof answerSchema>;

const TIMEOUT_MS = 20_000;
const ASK_AGAIN_MS = 1_000;
/** A download that has failed is told to nodes that ask within this time, so that they try elsewhere. */
const TELL_FAILURE_MS = 5 * ASK_AGAIN_MS;
const CHECKSUMS_WITHIN_MS = 10_000;
/** Nodes that are asked before this one downloads for itself. */
const MAX_ASKED = 3;
const MAX_FAILURES = 64;

interface Download {
  readonly done: Promise<StoredFile>;
  readonly progress: { bytes: number | null; doneBytes: number };
}

/**
 * Files that nobody has put into the mesh, from the internet: all nodes that want one ask the same node for it, so that
 * it is downloaded once, and take it from there.
 */
export function officialFiles(components: OfficialFilesComponents): OfficialFiles {
  const { clock, files, network, nodes, website } = components;
  const downloads = new Map<string, Download>();
  /** When downloads have failed, by the monotonic clock. */
  const failures = new RecentMap<string, number>(MAX_FAILURES);
  const stopping = new AbortController();
  return {
    serve() {
      const unsubscribe = network.handle(OBTAIN_METHOD, async ({ payload }) => {
        const question = readPayload(questionSchema, payload, 1_024);
        if (question === undefined)
          throw new MeshError("INVALID_ARGUMENT", "This is not a file of a K3s release");
        return encodeJson(await obtain(question));
      });
      return () => {
        unsubscribe();
        stopping.abort(new MeshError("CANCELLED", "The peer stops"));
      };
    },

    async fetch(file, options) {
      const here = files.list().find(({ sha256 }) => sha256 === file.sha256);
      if (here !== undefined) return files.fetch(here, options);
      const alive = nodes.all().filter((node) => nodes.isAlive(node));
      // The same order at every node, so that different files are different nodes' work.
      const inTurn = rendezvousOrder(`${file.sha256} `, alive);
      for (const node of inTurn.slice(0, MAX_ASKED)) {
        if (node === network.self) break;
        const stored = await askNode(node, file, options);
        if (stored !== undefined) return files.fetch(stored, options);
      }
      // It goes on without this one: other nodes may wait for it, and the next try finds it here.
      const { done } = beginDownload(file, options.onProgress);
      const { sha256 } = await abortable(done, options.signal).catch((error: unknown) => {
        throwIfCancelled(options.signal);
        throw error;
      });
      return files.pathOf(sha256);
    },
  };

  /** @returns undefined when that node cannot get it */
  async function askNode(
    node: NodeId,
    { version, fileName, sha256 }: HashedFile,
    { onProgress, signal }: TransferOptions,
  ): Promise<StoredFile | undefined> {
    const question = encodeJson({ version, fileName });
    const options = { timeoutMs: TIMEOUT_MS, signal };
    try {
      for (;;) {
        const payload = await network.request(node, OBTAIN_METHOD, question, options);
        const answer = readPayload(answerSchema, payload);
        if (answer === undefined) return undefined;
        const { bytes, doneBytes, isHere } = answer;
        if (isHere) return bytes === null ? undefined : { sha256, bytes };
        onProgress?.(doneBytes);
        await sleep(clock, ASK_AGAIN_MS, signal);
      }
    } catch (error) {
      throwIfCancelled(signal);
      if (!(error instanceof MeshError)) throw error;
      return undefined;
    }
  }

  /** For another node, which decides nothing but the name: the hash is what K3s publishes. */
  async function obtain({ version, fileName }: Omit<HashedFile, "sha256">): Promise<Progress> {
    const key = releaseKey({ version, fileName });
    const running = downloads.get(key);
    if (running !== undefined) return { ...running.progress, isHere: false };
    const hasFailed = clock.monotonic() - (failures.get(key) ?? Number.NEGATIVE_INFINITY) < TELL_FAILURE_MS;
    const within = AbortSignal.timeout(CHECKSUMS_WITHIN_MS);
    const hashes = await website.checksums(version, describeFileName(fileName).architecture, within);
    const sha256 = hashes.get(fileName);
    if (sha256 === undefined) throw new MeshError("NOT_FOUND", `${version} has no checksum for ${fileName}`);
    const here = files.list().find((file) => file.sha256 === sha256);
    if (here !== undefined) return { bytes: here.bytes, doneBytes: here.bytes, isHere: true };
    if (hasFailed) throw new MeshError("UNAVAILABLE", `This node could not download ${fileName}`);
    const { progress } = beginDownload({ version, fileName, sha256 });
    return { ...progress, isHere: false };
  }

  function beginDownload(file: HashedFile, onProgress?: TransferOptions["onProgress"]): Download {
    const key = releaseKey(file);
    const running = downloads.get(key);
    if (running !== undefined) return running;
    const progress: Download["progress"] = { bytes: null, doneBytes: 0 };
    const done = storeDownload(components, file, {
      signal: stopping.signal,
      onSize(bytes) {
        progress.bytes = bytes;
      },
      onProgress(doneBytes) {
        progress.doneBytes = doneBytes;
        onProgress?.(doneBytes);
      },
    }).finally(() => downloads.delete(key));
    // Callers that wait for it get the error; other nodes hear of it when they ask again.
    done.catch(() => failures.set(key, clock.monotonic()));
    downloads.set(key, { done, progress });
    return { done, progress };
  }
}

/** Stores a file from K3s' web site. @throws MeshError as `ReleaseWebsite.file` and `FileStore.add` */
export async function storeDownload(
  { files, website }: Pick<OfficialFilesComponents, "files" | "website">,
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
