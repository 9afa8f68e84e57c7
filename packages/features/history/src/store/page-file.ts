import { constants } from "node:fs";
import { type FileHandle, open, statfs } from "node:fs/promises";
import { errorCode, ifThere, readAt, syncFile } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { PAGE_BYTES } from "./layout.ts";

/** Port: a file that is read and written in whole pages. Calls must not overlap. */
export interface PageFile {
  pageCount(): Promise<number>;
  /** Pages that are missing or unreadable come back as zeros. */
  read(first: number, count: number): Promise<Buffer>;
  write(first: number, pages: Buffer): Promise<void>;
  /** Fills pages with zeros, so that later writes need no space and change no metadata. @throws if space is short */
  allocate(first: number, count: number): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** History must not take the space that the node needs for its other data. */
const SPARE_BYTES = 32 * 1024 ** 2;
const ZERO_PAGES = 32;

/** The file is created by the first write. */
export function pageFile(path: string): PageFile {
  let reader: FileHandle | undefined;
  let writer: FileHandle | undefined;
  // A read-only disk can still be read.
  const forReading = async () => writer ?? (reader ??= await ifThere(open(path, "r")));
  const forWriting = async () => (writer ??= await open(path, constants.O_RDWR | constants.O_CREAT, 0o600));

  async function read(first: number, count: number): Promise<Buffer> {
    const file = await forReading();
    const bytes = count * PAGE_BYTES;
    if (file === undefined) return Buffer.alloc(bytes);
    try {
      const content = await readAt(file, first * PAGE_BYTES, bytes);
      return content.length === bytes ? content : Buffer.concat([content], bytes);
    } catch (error) {
      if (errorCode(error) !== "EIO") throw error;
      // A bad sector costs only its own page.
      const pages = Buffer.alloc(bytes);
      for (let page = 0; count > 1 && page < count; page++)
        pages.set(await read(first + page, 1), page * PAGE_BYTES);
      return pages;
    }
  }

  async function write(first: number, pages: Buffer): Promise<void> {
    const file = await forWriting();
    for (let done = 0; done < pages.length;) {
      done += (await file.write(pages, done, pages.length - done, first * PAGE_BYTES + done)).bytesWritten;
    }
  }

  return {
    read,
    write,
    pageCount: async () => Math.ceil(((await (await forReading())?.stat())?.size ?? 0) / PAGE_BYTES),
    async allocate(first, count) {
      await forWriting();
      const { bavail, bsize } = await statfs(path);
      if (bavail * bsize < count * PAGE_BYTES + SPARE_BYTES) {
        throw new MeshError("RESOURCE_EXHAUSTED", "the disk is nearly full", { reason: "DISK_FULL" });
      }
      const zeros = Buffer.alloc(ZERO_PAGES * PAGE_BYTES);
      for (let done = 0; done < count; done += ZERO_PAGES) {
        await write(first + done, zeros.subarray(0, (count - done) * PAGE_BYTES));
      }
    },
    sync: async () => writer && syncFile(writer, "datasync"),
    async close() {
      const files = [reader, writer];
      reader = undefined;
      writer = undefined;
      for (const file of files) await file?.close();
    },
  };
}
