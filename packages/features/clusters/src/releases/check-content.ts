import { createReadStream } from "node:fs";
import { Writable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGunzip, createZstdDecompress } from "node:zlib";
import type { FileStore, StoredFile, TransferOptions } from "@pi-controller/files";
import { MeshError } from "@pi-controller/schema";
import {
  architectureText,
  describeFileName,
  MAX_RELEASE_FILE_BYTES,
  type ReleaseArchitecture,
} from "../contract/k3s-release.ts";

/** ELF, `e_machine` (System V ABI, "ELF Header"). */
const machines: Readonly<Record<number, string>> = {
  183: "arm64",
  62: "x64",
  40: "arm",
  3: "x86",
  243: "riscv64",
};
const HEADER_BYTES = 64;
const MAGIC = { ".zst": "28b52ffd", ".gz": "1f8b" } as const;

export interface IncomingFile {
  readonly fileName: string;
  readonly content: AsyncIterable<Uint8Array>;
  readonly bytes: number | undefined;
  readonly sha256: string | undefined;
}

/** Stores a release's file, unless its first bytes show that it is something else. @throws MeshError as `FileStore.add` */
export function storeChecked(
  files: Pick<FileStore, "add">,
  { bytes, content, fileName, sha256 }: IncomingFile,
  options: TransferOptions,
): Promise<StoredFile> {
  const expected = { sha256, bytes, maxBytes: MAX_RELEASE_FILE_BYTES };
  return files.add(withCheckedHeader(content, fileName, sha256 !== undefined), expected, options);
}

/**
 * Checks the first bytes of a file before the rest is stored. A user may have saved a login page, or the file for another
 * architecture.
 *
 * @param isHashKnown if so, the hash rather than the header decides whether it is the right program
 * @returns the same bytes; iterating throws MeshError INVALID_ARGUMENT if they do not match the file's name
 */
async function* withCheckedHeader(
  content: AsyncIterable<Uint8Array>,
  fileName: string,
  isHashKnown: boolean,
): AsyncGenerator<Uint8Array> {
  let head: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of content) {
    if (head === undefined) {
      yield chunk;
      continue;
    }
    head = Buffer.concat([head, chunk]);
    if (head.byteLength < HEADER_BYTES) continue;
    checkHeader(head, fileName, isHashKnown);
    yield head;
    head = undefined;
  }
  if (head === undefined) return;
  checkHeader(head, fileName, isHashKnown);
  yield head;
}

/** Checks that a file without a known checksum is complete. @throws MeshError INVALID_ARGUMENT if it is truncated or damaged */
export async function checkComplete(
  path: string,
  bytes: number,
  fileName: string,
  signal: AbortSignal,
): Promise<void> {
  if (describeFileName(fileName).kind === "program") return checkProgramEnd(path, bytes, fileName);
  if (!fileName.endsWith(".zst") && !fileName.endsWith(".gz")) return;
  const unpack = fileName.endsWith(".zst") ? createZstdDecompress() : createGunzip();
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  try {
    await pipeline(createReadStream(path), unpack, nowhere, { signal });
  } catch (error) {
    signal.throwIfAborted();
    throw new MeshError("INVALID_ARGUMENT", `${fileName} is incomplete or damaged: copy it again`, {
      cause: error,
    });
  }
}

/** The section headers are the last thing that a linker writes. */
async function checkProgramEnd(path: string, bytes: number, fileName: string): Promise<void> {
  const header = await buffer(createReadStream(path, { end: HEADER_BYTES - 1 }));
  const endBytes = Number(header.readBigUInt64LE(40)) + header.readUInt16LE(58) * header.readUInt16LE(60);
  if (endBytes <= bytes) return;
  const message = `${fileName} is incomplete: it has ${bytes} bytes, but at least ${endBytes} are expected. Copy it again`;
  throw new MeshError("INVALID_ARGUMENT", message);
}

function checkHeader(head: Buffer, fileName: string, isHashKnown: boolean): void {
  const refuse = (problem: string) => {
    throw new MeshError("INVALID_ARGUMENT", `${fileName} ${problem}`);
  };
  const text = head.subarray(0, 512).toString("latin1").trimStart().toLowerCase();
  if (text.startsWith("<!doctype") || text.startsWith("<html") || text.startsWith("<?xml")) {
    refuse("is a web page, not the file itself: download it again");
  }
  if (isHashKnown) return;
  const { architecture, kind } = describeFileName(fileName);
  if (kind === "program") return checkProgram(head, architecture, refuse);
  for (const [suffix, magic] of Object.entries(MAGIC)) {
    if (fileName.endsWith(suffix) && !head.toString("hex", 0, 4).startsWith(magic)) {
      refuse(`is not a ${suffix} archive`);
    }
  }
  if (fileName.endsWith(".tar") && head.toString("latin1", 257, 262) !== "ustar")
    refuse("is not a tar archive");
}

function checkProgram(
  head: Buffer,
  architecture: ReleaseArchitecture,
  refuse: (problem: string) => void,
): void {
  if (head.byteLength < HEADER_BYTES || head.toString("latin1", 0, 4) !== "\x7fELF")
    refuse("is not a Linux program");
  const machine = head.readUInt16LE(18);
  const found = machines[machine] ?? `machine type ${machine}`;
  if (found !== architecture)
    refuse(`is a program for ${architectureText(found)}, not for ${architectureText(architecture)}`);
}
