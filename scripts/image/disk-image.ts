// The layout of a card image: an MBR, a FAT boot partition, and an ext4 system partition.
import { type FileHandle, open } from "node:fs/promises";

const SECTOR_BYTES = 512;
/** Types of MBR partitions: FAT16 and FAT32, addressed by CHS or LBA; Linux. */
const FAT_TYPES: ReadonlySet<number> = new Set([0x06, 0x0b, 0x0c, 0x0e]);
const LINUX_TYPE = 0x83;
/** The type of a GPT's protective MBR partition. */
const GPT_TYPE = 0xee;
const EXT4_MAGIC = 0xef53;

/** Where the two file systems of an image begin, in bytes. */
export interface DiskLayout {
  readonly bootOffset: number;
  readonly rootOffset: number;
  /** Space on the system partition that is available to ordinary users. */
  readonly rootFreeBytes: number;
}

/**
 * Finds the partitions of an image, and checks that they are those of Raspberry Pi OS.
 *
 * @throws Error that says what was expected, and what there is
 */
export async function layoutOf(path: string): Promise<DiskLayout> {
  await using file = await open(path, "r");
  const { size } = await file.stat();
  const mbr = await readAt(file, 0, SECTOR_BYTES);
  if (mbr.length < SECTOR_BYTES || mbr.readUInt16BE(510) !== 0x55aa) {
    throw unexpected("it has no partition table");
  }
  const partitions = [0, 1, 2, 3]
    .map((index) => 446 + index * 16)
    .map((at) => ({
      type: mbr.readUInt8(at + 4),
      offset: mbr.readUInt32LE(at + 8) * SECTOR_BYTES,
      bytes: mbr.readUInt32LE(at + 12) * SECTOR_BYTES,
    }))
    .filter(({ type }) => type !== 0);
  const [boot, root] = partitions;
  if (boot?.type === GPT_TYPE) throw unexpected("it has a GPT partition table, like a PC image");
  if (boot === undefined || root === undefined || partitions.length !== 2) {
    throw unexpected(`it has ${partitions.length} partitions`);
  }
  if (!FAT_TYPES.has(boot.type) || root.type !== LINUX_TYPE) {
    throw unexpected(`its partition types are ${hex(boot.type)} and ${hex(root.type)}`);
  }
  const end = Math.max(boot.offset + boot.bytes, root.offset + root.bytes);
  if (end > size) {
    throw new Error(`The image is truncated: it has ${size} of at least ${end} bytes. Download it again`);
  }
  return {
    bootOffset: boot.offset,
    rootOffset: root.offset,
    rootFreeBytes: await freeBytesOf(file, root.offset),
  };
}

/** From the superblock of an ext4 file system. */
async function freeBytesOf(file: FileHandle, offset: number): Promise<number> {
  const superblock = await readAt(file, offset + 1024, 1024);
  if (superblock.readUInt16LE(0x38) !== EXT4_MAGIC) throw unexpected("its second partition is not ext4");
  const blockBytes = 1024 << superblock.readUInt32LE(0x18);
  return (superblock.readUInt32LE(0x0c) - superblock.readUInt32LE(0x08)) * blockBytes;
}

async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
}

function unexpected(found: string): Error {
  return new Error(
    `This is not a Raspberry Pi OS image: ${found}. Expected a FAT partition and an ext4 partition`,
  );
}

const hex = (type: number) => `0x${type.toString(16).padStart(2, "0")}`;
