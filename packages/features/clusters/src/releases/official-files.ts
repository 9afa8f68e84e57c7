import {
  type FileStore,
  type StoredFile,
  type TransferOptions,
  throwIfCancelled,
} from "@pi-controller/files";
import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { decodeJson, encodeJson, type Network } from "@pi-controller/mesh";
import { abortable, type Clock, rendezvousOrder, sleep, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { describeFileName, releaseFileNameSchema } from "../contract/k3s-release.ts";
import { storeChecked } from "./check-content.ts";
import { releaseKey } from "./release-catalogue.ts";
import type { ReleaseWebsite } from "./release-website.ts";

export interface OfficialFilesComponents {
  readonly clock: Clock;
  readonly files: FileStore;
  readonly website: Pick<ReleaseWebsite, "checksums" | "file">;
  readonly network: Pick<Network, "self" | "request" | "handle">;
  /** This node included. */
  readonly aliveMembers: () => readonly NodeId[];
}

export interface OfficialFile {
  readonly version: string;
  readonly fileName: string;
  readonly sha256: string;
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
const CHECKSUMS_WITHIN_MS = 10_000;
/** Nodes that are asked before this one downloads for itself. */
const MAX_ASKED = 3;

interface Download {
  readonly done: Promise<StoredFile>;
  readonly progress: { bytes: number | null; doneBytes: number };
}

/**
 * Files that nobody has put into the mesh, from the internet: all nodes that want one ask the same node for it, so that
 * it is downloaded once, and take it from there.
 */
export class OfficialFiles {
  readonly #components: OfficialFilesComponents;
  readonly #downloads = new Map<string, Download>();
  readonly #stopping = new AbortController();

  constructor(components: OfficialFilesComponents) {
    this.#components = components;
  }

  /** May be called before the network starts. */
  serve(): Unsubscribe {
    const unsubscribe = this.#components.network.handle(OBTAIN_METHOD, async ({ payload }) => {
      const question =
        payload.byteLength <= 1_024 ? questionSchema.safeParse(decodeJson(payload)) : undefined;
      if (question?.success !== true)
        throw new MeshError("INVALID_ARGUMENT", "This is not a file of a K3s release");
      return encodeJson(await this.#obtain(question.data));
    });
    return () => {
      unsubscribe();
      this.#stopping.abort(new MeshError("CANCELLED", "The peer stops"));
    };
  }

  /** @returns the path. @throws MeshError as `FileStore.fetch` */
  async fetch(file: OfficialFile, options: TransferOptions): Promise<string> {
    const { files, network } = this.#components;
    const here = files.list().find(({ sha256 }) => sha256 === file.sha256);
    if (here !== undefined) return files.fetch(here, options);
    // The same order at every node, so that different files are different nodes' work.
    const inTurn = rendezvousOrder(`${file.sha256} `, this.#components.aliveMembers());
    for (const node of inTurn.slice(0, MAX_ASKED)) {
      if (node === network.self) break;
      const stored = await this.#askNode(node, file, options);
      if (stored !== undefined) return files.fetch(stored, options);
    }
    // It goes on without this one: other nodes may wait for it, and the next try finds it here.
    const { done } = this.#download(file, options);
    const { sha256 } = await abortable(done, options.signal).catch((error: unknown) => {
      throwIfCancelled(options.signal);
      throw error;
    });
    return files.pathOf(sha256);
  }

  /** @returns undefined when that node cannot get it */
  async #askNode(
    node: NodeId,
    { version, fileName, sha256 }: OfficialFile,
    { onProgress, signal }: TransferOptions,
  ): Promise<StoredFile | undefined> {
    const { clock, network } = this.#components;
    const question = encodeJson({ version, fileName });
    try {
      for (;;) {
        const payload = await network.request(node, OBTAIN_METHOD, question, {
          timeoutMs: TIMEOUT_MS,
          signal,
        });
        const answer = answerSchema.safeParse(decodeJson(payload));
        if (!answer.success) return undefined;
        const { bytes, doneBytes, isHere } = answer.data;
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
  async #obtain({ version, fileName }: Omit<OfficialFile, "sha256">): Promise<Progress> {
    const { files, website } = this.#components;
    const running = this.#downloads.get(releaseKey({ version, fileName }));
    if (running !== undefined) return { ...running.progress, isHere: false };
    const within = AbortSignal.timeout(CHECKSUMS_WITHIN_MS);
    const hashes = await website.checksums(version, describeFileName(fileName).architecture, within);
    const sha256 = hashes.get(fileName);
    if (sha256 === undefined) throw new MeshError("NOT_FOUND", `${version} has no checksum for ${fileName}`);
    const here = files.list().find((file) => file.sha256 === sha256);
    if (here !== undefined) return { bytes: here.bytes, doneBytes: here.bytes, isHere: true };
    const { progress } = this.#download({ version, fileName, sha256 }, { signal: this.#stopping.signal });
    return { ...progress, isHere: false };
  }

  #download(file: OfficialFile, { onProgress }: Partial<TransferOptions>): Download {
    const key = releaseKey(file);
    const running = this.#downloads.get(key);
    if (running !== undefined) return running;
    const progress = { bytes: null as number | null, doneBytes: 0 };
    const done = this.#store(file, progress, onProgress).finally(() => this.#downloads.delete(key));
    done.catch(() => {
      // Callers that wait for it get the error; other nodes ask again.
    });
    const download = { done, progress };
    this.#downloads.set(key, download);
    return download;
  }

  async #store(
    { version, fileName, sha256 }: OfficialFile,
    progress: Download["progress"],
    onProgress: ((doneBytes: number) => void) | undefined,
  ): Promise<StoredFile> {
    const { files, website } = this.#components;
    const { signal } = this.#stopping;
    const { bytes, close, content } = await website.file(version, fileName, signal);
    progress.bytes = bytes;
    const options = {
      signal,
      onProgress(doneBytes: number) {
        progress.doneBytes = doneBytes;
        onProgress?.(doneBytes);
      },
    };
    try {
      return await storeChecked(files, { fileName, content, bytes: bytes ?? undefined, sha256 }, options);
    } finally {
      close();
    }
  }
}
