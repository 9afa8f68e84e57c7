import { mkdir, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { FileStore } from "@pi-controller/files";
import type { UploadedFile } from "@pi-controller/procedures/upload";
import {
  type Clock,
  ifThere,
  type Logger,
  type Service,
  Subscriptions,
  writePrivateFile,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type InputFile, MAX_JOB_FILE_BYTES } from "../contract/attachments.ts";
import type { InputFile as LocalInput } from "../runner/runner.ts";
import { Sweeper } from "./sweeper.ts";

export interface InputFilesComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly files: Pick<FileStore, "add" | "fetch" | "has" | "keep" | "list" | "trim">;
  /** Whether a job that this node knows still names this file. */
  readonly isNeeded: (sha256: string) => boolean;
}

/** How long a file is kept while no job needs it, as between its upload and the submission. */
const GRACE_MS = 3_600_000;

/**
 * Jobs' input files in the node's file store, which other features use too. An empty marker file records each one that was
 * stored for a job, and only those are ever removed.
 */
export class InputFiles implements Service {
  readonly name = "job input files";
  readonly #components: InputFilesComponents;
  readonly #directory: string;
  /** When each file was last needed, by its SHA-256. Monotonic, so a restart renews the grace period. */
  readonly #neededAtMs = new Map<string, number>();
  readonly #subscriptions = new Subscriptions();
  readonly #stopped = new AbortController();
  readonly #sweeper: Sweeper;

  /** @param directory holds the markers; created on first use */
  constructor(components: InputFilesComponents, directory: string) {
    this.#components = components;
    this.#directory = directory;
    this.#sweeper = new Sweeper(components, () => this.#sweep());
  }

  async start(): Promise<void> {
    const { files, isNeeded, logger } = this.#components;
    const markers = await ifThere(readdir(this.#directory)).catch((error: unknown) => {
      logger.warn({ error }, "Cannot list the input files of earlier jobs, so they are not cleaned up");
      return [];
    });
    for (const sha256 of markers ?? []) this.#touch(sha256);
    this.#subscriptions.add(files.keep(({ sha256 }) => this.#neededAtMs.has(sha256) || isNeeded(sha256)));
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    this.#sweeper.stop();
    this.#subscriptions.end();
  }

  /**
   * Stores an upload.
   *
   * @param sha256 the expected hash, if the client knows it
   * @throws MeshError as `FileStore.add`
   */
  async add(name: string, { bytes, content }: UploadedFile, sha256?: string): Promise<InputFile> {
    const { files } = this.#components;
    const before = new Set(files.list().map((file) => file.sha256));
    const expected = { sha256, bytes, maxBytes: MAX_JOB_FILE_BYTES };
    const file = await files.add(content, expected, { signal: this.#stopped.signal });
    await this.#claim(file.sha256, !before.has(file.sha256));
    return { name, sha256: file.sha256, bytes: file.bytes };
  }

  /**
   * Makes sure that this node has intact copies of a job's files, and fetches from other nodes those that it lacks.
   *
   * @throws MeshError as `FileStore.fetch`, naming the file
   */
  async fetch(
    inputs: readonly InputFile[],
    signal: AbortSignal = this.#stopped.signal,
  ): Promise<LocalInput[]> {
    const { files } = this.#components;
    const local: LocalInput[] = [];
    for (const { bytes, name, sha256 } of inputs) {
      await this.#claim(sha256, !files.has(sha256));
      try {
        local.push({ name, sha256, path: await files.fetch({ sha256, bytes }, { signal }) });
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        throw new MeshError(error.code, `Input file ${name}: ${error.message}`, { cause: error });
      }
    }
    return local;
  }

  /** @param isNew false if the store had the file already. Unless it is marked, it then belongs to another feature. */
  async #claim(sha256: string, isNew: boolean): Promise<void> {
    const isMarked = this.#neededAtMs.has(sha256);
    if (isMarked || isNew) this.#touch(sha256);
    if (isMarked || !isNew) return;
    await mkdir(this.#directory, { recursive: true, mode: 0o700 });
    await writePrivateFile(join(this.#directory, sha256), "");
  }

  #touch(sha256: string): void {
    this.#neededAtMs.set(sha256, this.#components.clock.monotonic());
    this.#sweeper.schedule();
  }

  async #sweep(): Promise<boolean> {
    const { clock, files, isNeeded } = this.#components;
    for (const [sha256, neededAtMs] of this.#neededAtMs) {
      if (isNeeded(sha256)) this.#touch(sha256);
      else if (clock.monotonic() - neededAtMs >= GRACE_MS) {
        this.#neededAtMs.delete(sha256);
        // Unlike `remove`, this spares a file that another feature has come to need.
        await files.trim(0, (file) => file.sha256 !== sha256);
        await rm(join(this.#directory, sha256), { force: true });
      }
    }
    return this.#neededAtMs.size > 0;
  }
}
