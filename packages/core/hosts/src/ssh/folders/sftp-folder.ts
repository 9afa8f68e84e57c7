import { createHash } from "node:crypto";
import { posix } from "node:path";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { FileEntryWithStats, SFTPWrapper, Stats } from "ssh2";
import type { Input, SshConnection } from "../ssh-connection.ts";
import {
  type ByteRange,
  fileNotFound,
  folderError,
  type ListedFile,
  type RemoteFolder,
} from "./remote-folder.ts";

type Callback<Result> = (error: Error | null | undefined, result?: Result) => void;

/** Status codes of SFTP version 3. It has none for a full disk, which is a plain failure. */
const NO_SUCH_FILE = 2;
const FAILURE = 4;
/** ssh2 splits requests above 31,952 bytes and sends the rest later, which servers that cannot seek refuse. */
const BLOCK_BYTES = 30_720;
/** Requests that are sent without waiting for an answer, so that latency does not limit the speed. */
const BLOCKS_IN_FLIGHT = 32;
const REQUEST_TIMEOUT_MS = 120_000;

/** A folder that is used through SFTP. */
export class SftpFolder implements RemoteFolder {
  readonly #connection: SshConnection;
  readonly #sftp: SFTPWrapper;
  readonly #folder: string;

  constructor(connection: SshConnection, sftp: SFTPWrapper, folder: string) {
    this.#connection = connection;
    this.#sftp = sftp;
    this.#folder = folder;
  }

  async write(name: string, content: Input, bytes: number): Promise<void> {
    const folder = posix.dirname(this.#path(name));
    const partial = this.#path(name.replace(/[^/]+$/, ".$&.new"));
    try {
      await this.#makeFolder(folder);
      if ((await this.#upload(partial, content)) !== bytes) throw new Error("the file arrived incomplete");
      await this.#replace(partial, this.#path(name));
    } catch (error) {
      const isFull = statusOf(error) === FAILURE && (await this.#isFull());
      await this.#unlink(partial).catch(() => undefined);
      throw this.#explain(isFull ? new Error("No space left on device") : error);
    }
  }

  async read(name: string, range?: ByteRange): Promise<Uint8Array> {
    const blocks: Buffer[] = [];
    await this.#download(name, (block) => blocks.push(block), range);
    return Buffer.concat(blocks);
  }

  async list(subfolder: string): Promise<readonly ListedFile[]> {
    const entries = await this.#request<FileEntryWithStats[]>((done) =>
      this.#sftp.readdir(this.#path(subfolder), done),
    )
      .catch(ignoreMissing)
      .catch((error: unknown) => {
        throw this.#explain(error);
      });
    const files: ListedFile[] = [];
    for (const { attrs, filename } of entries ?? []) {
      if (attrs.isFile()) files.push({ path: filename, bytes: attrs.size });
      if (!attrs.isDirectory()) continue;
      for (const { bytes, path } of await this.list(`${subfolder}/${filename}`))
        files.push({ path: `${filename}/${path}`, bytes });
    }
    return files;
  }

  async hashOf(name: string): Promise<string> {
    const hash = createHash("sha256");
    await this.#download(name, (block) => hash.update(block));
    return hash.digest("hex");
  }

  async sizeOf(name: string): Promise<number | undefined> {
    try {
      return (await this.#stat(this.#path(name)))?.size;
    } catch (error) {
      throw this.#explain(error);
    }
  }

  async remove(name: string): Promise<void> {
    try {
      await this.#unlink(this.#path(name));
    } catch (error) {
      throw this.#explain(error);
    }
  }

  close(): void {
    this.#connection.close();
  }

  async #makeFolder(path: string): Promise<void> {
    const found = await this.#stat(path);
    if (found?.isFile() === true) throw new Error(`${path} is a file, not a folder`);
    if (found !== undefined) return;
    const parent = posix.dirname(path);
    if (parent !== path) await this.#makeFolder(parent);
    await this.#request((done) => this.#sftp.mkdir(path, { mode: 0o700 }, done));
  }

  /** @returns the number of bytes written */
  async #upload(path: string, content: Input): Promise<number> {
    return this.#withFile(path, "w", async (handle) => {
      let position = 0;
      for await (const batch of batchesOf(content)) {
        const writes = batch.map((block) => {
          const start = position;
          position += block.length;
          return this.#request((done) => this.#sftp.write(handle, block, 0, block.length, start, done));
        });
        await Promise.all(writes);
      }
      return position;
    });
  }

  async #download(
    name: string,
    onBlock: (block: Buffer) => void,
    { bytes, offset }: ByteRange = { offset: 0, bytes: Infinity },
  ): Promise<void> {
    const end = offset + bytes;
    try {
      await this.#withFile(this.#path(name), "r", async (handle) => {
        for (let position = offset; position < end; position += BLOCKS_IN_FLIGHT * BLOCK_BYTES) {
          const starts = Array.from(
            { length: BLOCKS_IN_FLIGHT },
            (_, index) => position + index * BLOCK_BYTES,
          ).filter((start) => start < end);
          const reads = starts.map((start) =>
            this.#readBlock(handle, start, Math.min(BLOCK_BYTES, end - start)),
          );
          for (const block of await Promise.all(reads)) {
            onBlock(block);
            if (block.length < BLOCK_BYTES) return;
          }
        }
      });
    } catch (error) {
      throw statusOf(error) === NO_SUCH_FILE ? fileNotFound(this.#folder, name) : this.#explain(error);
    }
  }

  /** @returns less than `bytes` only at the end of the file, although a server may answer with less at any time */
  async #readBlock(handle: Buffer, start: number, bytes: number): Promise<Buffer> {
    const block = Buffer.alloc(bytes);
    let filled = 0;
    while (filled < bytes) {
      const read = await this.#request<number>((done) =>
        this.#sftp.read(handle, block, filled, bytes - filled, start + filled, done),
      );
      if (read === 0) break;
      filled += read;
    }
    return block.subarray(0, filled);
  }

  async #withFile<Result>(
    path: string,
    flags: "r" | "w",
    use: (handle: Buffer) => Promise<Result>,
  ): Promise<Result> {
    const attributes = flags === "w" ? { mode: 0o600 } : {};
    const handle = await this.#request<Buffer>((done) => this.#sftp.open(path, flags, attributes, done));
    const close = (): Promise<void> => this.#request((done) => this.#sftp.close(handle, done));
    const result = await use(handle).catch(async (error: unknown) => {
      await close().catch(() => undefined);
      throw error;
    });
    // Some servers only report a failed write here.
    await close();
    return result;
  }

  /** SFTP's own rename refuses to replace a file. OpenSSH's extension does it atomically, but not every server has it. */
  async #replace(from: string, to: string): Promise<void> {
    try {
      await this.#request((done) => this.#sftp.ext_openssh_rename(from, to, done));
    } catch (error) {
      if (error instanceof MeshError) throw error;
      await this.#unlink(to);
      await this.#request((done) => this.#sftp.rename(from, to, done));
    }
  }

  /** Also false if the server cannot report free space. */
  async #isFull(): Promise<boolean> {
    const space = await this.#request<{ readonly f_bavail: number; readonly f_frsize: number }>((done) =>
      this.#sftp.ext_openssh_statvfs(this.#folder, done),
    ).catch(() => undefined);
    return space !== undefined && space.f_bavail * space.f_frsize < BLOCK_BYTES;
  }

  #stat(path: string): Promise<Stats | undefined> {
    return this.#request<Stats>((done) => this.#sftp.stat(path, done)).catch(ignoreMissing);
  }

  #unlink(path: string): Promise<void> {
    return this.#request((done) => this.#sftp.unlink(path, done)).catch(ignoreMissing);
  }

  /** Not `posix.join`, which would resolve `..` without regard to symbolic links. */
  #path(name: string): string {
    return `${this.#folder.replace(/\/$/, "")}/${name}`;
  }

  #request<Result = void>(send: (done: Callback<Result>) => void): Promise<Result> {
    const answer = new Promise<Result>((resolve, reject) => {
      send((error, result) => (error ? reject(error) : resolve(result as Result)));
    });
    return this.#connection.whileOpen(answer, REQUEST_TIMEOUT_MS, "An SFTP request");
  }

  #explain(error: unknown): MeshError {
    if (error instanceof MeshError) return error;
    const reason = this.#connection.quote(errorMessage(error));
    return folderError(this.#connection.account, this.#folder, `${reason} (over SFTP)`);
  }
}

async function* batchesOf(content: Input): AsyncGenerator<Buffer[]> {
  let batch: Buffer[] = [];
  for await (const chunk of content) {
    for (let offset = 0; offset < chunk.length; offset += BLOCK_BYTES) {
      batch.push(Buffer.from(chunk.subarray(offset, offset + BLOCK_BYTES)));
      if (batch.length < BLOCKS_IN_FLIGHT) continue;
      yield batch;
      batch = [];
    }
  }
  yield batch;
}

function statusOf(error: unknown): unknown {
  return error instanceof Error && "code" in error ? error.code : undefined;
}

function ignoreMissing(error: unknown): undefined {
  if (statusOf(error) !== NO_SUCH_FILE) throw error;
  return undefined;
}
