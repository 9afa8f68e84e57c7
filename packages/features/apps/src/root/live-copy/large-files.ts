// Sends large files in blocks, so that a database is not sent again for a few changed pages.
import { createCipheriv, randomBytes } from "node:crypto";
import { constants, type FileHandle, open } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { EXACT_COPY } from "../transfer.ts";
import type { Send } from "./frames.ts";
import { type Entry, inodeOf } from "./listing.ts";
import { withProgram } from "./programs.ts";
import { TAR_BLOCK_BYTES } from "./tar-filter.ts";

const BLOCK_BYTES = 256 * 1_024;
const READ_BYTES = 4 * BLOCK_BYTES;
const TAG_BYTES = 16;
const ZEROS = Buffer.alloc(BLOCK_BYTES);

interface SentFile {
  readonly id: number;
  readonly stamp: string;
  readonly xattrs: string;
  /** A checksum for each block as it was sent; zeros for a block that was not. */
  readonly tags: Buffer;
}

const isZero = (bytes: Buffer): boolean => bytes.equals(ZEROS.subarray(0, bytes.length));

export class LargeFiles {
  /** By inode, so that a renamed file is not sent again. */
  readonly #sent = new Map<string, SentFile>();
  readonly #key = randomBytes(32);
  #count = 0;

  /** The receiver's name for a file; undefined unless it was sent in this state. */
  idOf(entry: Entry): number | undefined {
    const sent = this.#sent.get(inodeOf(entry));
    return sent?.stamp === entry.stamp ? sent.id : undefined;
  }

  /** Sends the blocks that the receiver lacks. It skips a file that has been replaced or cannot be opened. */
  async send(send: Send, path: Buffer, entry: Entry): Promise<void> {
    if (this.idOf(entry) !== undefined) return;
    const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
    const file = await open(path, flags).catch(() => undefined);
    if (file === undefined) return;
    try {
      const found = await file.stat({ bigint: true });
      if (found.isFile() && `${found.dev}:${found.ino}` === inodeOf(entry))
        await this.#sendBlocks(send, file, { ...entry, size: Number(found.size) });
    } finally {
      await file.close();
    }
  }

  async #sendBlocks(send: Send, file: FileHandle, entry: Entry & { readonly size: number }): Promise<void> {
    const { size, stamp } = entry;
    const header = await headerOf(file);
    const xattrs =
      /SCHILY\.xattr.*[^\0]/s.exec(header.subarray(0, -TAR_BLOCK_BYTES).toString("latin1"))?.[0] ?? "";
    const sent = this.#sent.get(inodeOf(entry));
    // The receiver cannot remove an extended attribute, so it starts a new file.
    const earlier = sent?.xattrs === xattrs ? sent : undefined;
    const id = earlier?.id ?? this.#count++;
    const tags = Buffer.alloc(Math.ceil(size / BLOCK_BYTES) * TAG_BYTES);
    earlier?.tags.copy(tags);
    await send({ kind: "large", id, size });
    for await (const { block, offset } of blocksOf(file, size)) {
      const known = tags.subarray((offset / BLOCK_BYTES) * TAG_BYTES).subarray(0, TAG_BYTES);
      if (isZero(known) && isZero(block)) continue;
      const tag = this.#tagOf(block);
      if (!tag.equals(known)) await send({ kind: "block", offset }, block);
      tag.copy(known);
    }
    await send({ kind: "header" }, header);
    this.#sent.set(inodeOf(entry), { id, stamp, xattrs, tags });
  }

  /** Poly1305 is fast without SHA instructions. One nonce is safe here, because no tag leaves this process. */
  #tagOf(block: Buffer): Buffer {
    const cipher = createCipheriv("chacha20-poly1305", this.#key, Buffer.alloc(12), {
      authTagLength: TAG_BYTES,
    });
    cipher.setAAD(block, { plaintextLength: 0 }).final();
    return cipher.getAuthTag();
  }
}

/** Each block is valid only until the next is asked for. */
async function* blocksOf(file: FileHandle, size: number): AsyncGenerator<{ block: Buffer; offset: number }> {
  const space = Buffer.alloc(READ_BYTES);
  for (let start = 0; start < size; start += READ_BYTES) {
    const read = await readFully(file, space.subarray(0, size - start), start);
    for (let at = 0; at < read.length; at += BLOCK_BYTES)
      yield { block: read.subarray(at, at + BLOCK_BYTES), offset: start + at };
  }
}

/** @returns less than the whole space only at the end of the file */
async function readFully(file: FileHandle, space: Buffer, offset: number): Promise<Buffer> {
  let length = 0;
  while (length < space.length) {
    const { bytesRead } = await file.read(space, length, space.length - length, offset + length);
    if (bytesRead === 0) break;
    length += bytesRead;
  }
  return space.subarray(0, length);
}

/** A file's owner, mode, times and extended attributes, as a pax header and a tar header. Node cannot read extended attributes. */
async function headerOf({ fd }: FileHandle): Promise<Buffer> {
  const script = `tar "$@" 2>/dev/null | head --bytes=${BLOCK_BYTES}`;
  const flags = [...EXACT_COPY, "--create", "--format=posix", "--dereference", "--transform=s/.*/file/"];
  let start: Buffer = Buffer.alloc(0);
  await withProgram(
    { command: ["sh", "-c", script, "sh", ...flags, `proc/${process.pid}/fd/${fd}`], folder: "/" },
    async ({ stdout }) => void (start = await buffer(stdout)),
  );
  const paxBytes = Number.parseInt(start.toString("latin1", 124, 136), 8);
  if (Number.isNaN(paxBytes)) throw new Error("tar could not read a file's attributes");
  return start.subarray(0, (2 + Math.ceil(paxBytes / TAR_BLOCK_BYTES)) * TAR_BLOCK_BYTES);
}
