// A card image with Raspberry Pi OS's partition layout and arbitrary content.
import { execFileSync } from "node:child_process";
import { closeSync, mkdirSync, openSync, truncateSync, writeFileSync, writeSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type Architecture, elfMachines } from "../../scripts/package/architecture.ts";

const MEBIBYTE = 1024 * 1024;
const SECTOR_BYTES = 512;
/** As in pi-gen, partitions are aligned to 8 MiB. */
const BOOT_OFFSET = 8 * MEBIBYTE;
/** The minimum size for FAT32. */
const BOOT_BYTES = 40 * MEBIBYTE;
const ROOT_OFFSET = BOOT_OFFSET + BOOT_BYTES;

export const cardOffsets = { boot: BOOT_OFFSET, root: ROOT_OFFSET } as const;

export interface CardImageOptions {
  /** Size of the system's partition. */
  readonly rootMebibytes: number;
  /** Types of the partitions, as the MBR has them. */
  readonly types?: readonly number[];
}

/** Makes an image of the files in `system`, without root; owners stay what they are. */
export function makeCardImage(
  path: string,
  system: string,
  { rootMebibytes, types = [0x0c, 0x83] }: CardImageOptions,
): void {
  const rootBytes = rootMebibytes * MEBIBYTE;
  const sizes = [BOOT_BYTES, rootBytes, MEBIBYTE, MEBIBYTE];
  const mbr = Buffer.alloc(SECTOR_BYTES);
  let offset = BOOT_OFFSET;
  for (const [index, type] of types.entries()) {
    const size = sizes[index] ?? 0;
    mbr.writeUInt8(type, 450 + index * 16);
    mbr.writeUInt32LE(offset / SECTOR_BYTES, 454 + index * 16);
    mbr.writeUInt32LE(size / SECTOR_BYTES, 458 + index * 16);
    offset += size;
  }
  mbr.writeUInt16BE(0x55aa, 510);
  writeFileSync(path, "");
  truncateSync(path, offset);
  const file = openSync(path, "r+");
  writeSync(file, mbr, 0, mbr.length, 0);
  closeSync(file);
  const options = {
    cwd: dirname(path),
    stdio: "pipe",
    env: { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` },
  } as const;
  const sectors = String(BOOT_BYTES / SECTOR_BYTES);
  const drive = `${basename(path)}@@${BOOT_OFFSET}`;
  execFileSync(
    "mformat",
    ["-i", drive, "-F", "-v", "bootfs", "-T", sectors, "-h", "64", "-s", "32", "::"],
    options,
  );
  execFileSync("mcopy", ["-i", drive, "-", "::/cmdline.txt"], {
    ...options,
    input: "console=tty1 rootwait\n",
  });
  const features = ["-L", "rootfs", "-O", "^huge_file", "-E", `offset=${ROOT_OFFSET}`];
  execFileSync("mke2fs", ["-q", "-t", "ext4", ...features, "-d", system, path, `${rootMebibytes}M`], options);
}

/** The minimum that the tool recognizes as a Debian system. */
export function writeTinySystem(
  directory: string,
  {
    architecture = "arm64",
    release = "12",
  }: { readonly architecture?: Architecture; readonly release?: string } = {},
): string {
  const program = Buffer.alloc(64);
  program.write("\x7fELF", "latin1");
  program.writeUInt16LE(elfMachines[architecture], 18);
  for (const folder of ["usr/bin", "usr/lib", "etc/systemd/system", "var/lib/dpkg"]) {
    mkdirSync(join(directory, folder), { recursive: true });
  }
  writeFileSync(join(directory, "usr/bin/dpkg"), program);
  writeFileSync(join(directory, "var/lib/dpkg/status"), "Package: dpkg\nStatus: install ok installed\n\n");
  writeFileSync(join(directory, "usr/lib/os-release"), `ID=debian\nVERSION_ID="${release}"\n`);
  return directory;
}
