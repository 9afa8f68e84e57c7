import { randomUUID } from "node:crypto";
import { existsSync, rmSync } from "node:fs";
import { cp, mkdir, open, rename, symlink, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { LOGIN_CLAIM_FILE } from "../../packages/core/hosts/src/actions/machine-login.ts";
import { kernelParameters, withKernelParameter } from "../../packages/core/hosts/src/kernel-command-line.ts";
import { type Architecture, elfMachines } from "../package/architecture.ts";
import { repositoryRoot } from "../processes.ts";
import { runProgram } from "../programs.ts";
import { layoutOf } from "./disk-image.ts";
import { Ext4Partition, FatPartition } from "./file-systems.ts";
import type { InitFormat } from "./imager-manifest.ts";
import { findSecrets } from "./secrets.ts";
import { PACKAGE_LIST, unpackPackage } from "./unpacked-package.ts";

const UNIT = "pi-controller-install.service";
const SKIP_DIALOG_UNIT = "pi-controller-skip-user-dialog.service";
const UNITS = "etc/systemd/system";
/** The notice shown above the login prompt until the unit has finished. */
const NOTICE = "pi-controller-install.issue";
const NOTICES = "etc/issue.d";
const PRESET = "50-pi-controller.preset";
const PRESETS = "etc/systemd/system-preset";
/** A Debian release number, which Raspberry Pi OS uses too. */
const OLDEST_RELEASE = 12;
/** Headroom for file system metadata, and for the system to boot. */
const SPARE_BYTES = 16 * 1024 * 1024;
const CLOUD_INIT_MODULES = "/usr/lib/python3/dist-packages/cloudinit/config";
const LOGIN_CLAIM_TEXT =
  "While this file exists and the Pi belongs to no mesh, its user's password can be used instead of its set-up code.\n";
const MEMORY_CGROUP = "cgroup_enable=memory";
const XZ_MAGIC = Buffer.from([0xfd, 0x37, 0x7a, 0x58, 0x5a, 0x00]);

export interface ImageOptions {
  /** A Raspberry Pi OS image, raw or xz-compressed. It is not modified. */
  readonly from: string;
  /** Path of the new image, which must not exist. */
  readonly to: string;
  /** The Debian package of the peer. */
  readonly packageFile: string;
  /** Architecture of both the package and the image. */
  readonly architecture: Architecture;
  /** Text files for the partition that every computer can read, by their names. */
  readonly bootFiles: Readonly<Record<string, string>>;
  /** For an image that anybody may download: `from` must have no secret, and the Pi's own login can claim it. */
  readonly isPublic?: boolean;
}

/**
 * Makes an image that installs the package when it starts for the first time, without a network. What is in the image
 * already stays as it is, apart from one more kernel parameter.
 *
 * @returns how Raspberry Pi Imager hands its answers to this system
 * @throws Error when the image is not what was expected, or has no room; then nothing is left at `to`
 */
export async function makeImage({
  from,
  to,
  packageFile,
  architecture,
  bootFiles,
  isPublic = false,
}: ImageOptions): Promise<InitFormat> {
  const target = resolve(to);
  if (existsSync(target))
    throw new Error(`${to} already exists: remove it, or choose another file with --to`);
  // We choose the name, because the programs below treat some characters in paths specially.
  const directory = join(dirname(target), `.pi-controller-image-${randomUUID()}`);
  const [unfinished, files] = [join(directory, "card.img"), join(directory, "files")];
  // Also clean up on Ctrl-C.
  const remove = () => rmSync(directory, { recursive: true, force: true });
  process.once("exit", remove);
  try {
    await mkdir(files, { recursive: true });
    await unpack(resolve(from), unfinished);
    const { bootOffset, rootOffset, rootFreeBytes } = await layoutOf(unfinished);
    const system = new Ext4Partition(unfinished, rootOffset);
    const boot = new FatPartition(unfinished, bootOffset);
    await checkSystem(system, architecture);
    if (isPublic) await refuseSecrets(system, boot);
    const { entry, bytes } = await unpackPackage(resolve(packageFile), files);
    if (rootFreeBytes < bytes + SPARE_BYTES) {
      throw new Error(
        `The image does not have enough free space: ${megabytes(rootFreeBytes)} MB are free, ` +
          `${megabytes(bytes + SPARE_BYTES)} MB are needed. Use an unmodified image`,
      );
    }
    await addUnits(files);
    if (isPublic) await allowLoginClaim(files);
    await system.add(files);
    const others = (await system.read(PACKAGE_LIST))?.toString() ?? "";
    await system.write(PACKAGE_LIST, others + entry, 0o644);
    for (const [name, text] of Object.entries(bootFiles)) await boot.write(name, text);
    await enableMemoryCgroup(boot);
    const initFormat = await initFormatOf(system, boot);
    await system.check();
    await rename(unfinished, target);
    return initFormat;
  } finally {
    remove();
    process.off("exit", remove);
  }
}

async function unpack(from: string, to: string): Promise<void> {
  const start = Buffer.alloc(XZ_MAGIC.length);
  {
    await using source = await open(from, "r");
    await source.read(start, 0, start.length, 0);
  }
  if (!start.equals(XZ_MAGIC)) {
    if (/\.(zip|gz|zst|7z)$/i.test(from))
      throw new Error(`Unpack ${basename(from)} first: expected .img or .img.xz`);
    // Half of an image is empty, so a sparse copy saves time.
    const command = ["cp", "--reflink=auto", "--sparse=always", from, to];
    const { code, stderr } = await runProgram(command, {
      directory: dirname(to),
      debianPackage: "coreutils",
    });
    if (code !== 0) throw new Error(`${basename(from)} cannot be copied: ${stderr.trim()}`);
    return;
  }
  await using file = await open(to, "wx");
  const { code, stderr } = await runProgram(["xz", "--decompress", "--stdout", from], {
    directory: dirname(to),
    output: file.fd,
    debianPackage: "xz-utils",
  });
  if (code !== 0)
    throw new Error(`${basename(from)} cannot be unpacked, download it again: ${stderr.trim()}`);
}

async function checkSystem(system: Ext4Partition, architecture: Architecture): Promise<void> {
  const [program, release] = [await system.read("/usr/bin/dpkg"), await system.read("/usr/lib/os-release")];
  if (program === undefined || program.length < 20 || release === undefined) {
    throw new Error("This is not a Raspberry Pi OS image: its second partition has no Debian system");
  }
  if (program.readUInt16LE(18) !== elfMachines[architecture]) {
    const wanted = architecture === "arm64" ? "64-bit image (arm64)" : `image for ${architecture}`;
    throw new Error(`The image is for a different architecture: expected the ${wanted}`);
  }
  const version = /^VERSION_ID="?(\d+)/m.exec(release.toString())?.[1];
  if (Number(version ?? 0) < OLDEST_RELEASE) {
    throw new Error(
      `The image has release ${version ?? "unknown"}: expected Raspberry Pi OS ${OLDEST_RELEASE} or later`,
    );
  }
  if ((await system.read(`/${UNITS}/${UNIT}`)) !== undefined) {
    throw new Error("The image already contains Pi-Controller: use an unmodified image");
  }
}

/** Deleting them would not do: their blocks would still be in the image. */
async function refuseSecrets(system: Ext4Partition, boot: FatPartition): Promise<void> {
  const secrets = await findSecrets(system, boot);
  if (secrets.length === 0) return;
  throw new Error(
    `The image cannot be published, because all cards would share these:\n${secrets.map((secret) => `  ${secret}\n`).join("")}` +
      "Use an unmodified image that has never been booted",
  );
}

async function initFormatOf(system: Ext4Partition, boot: FatPartition): Promise<InitFormat> {
  if (await system.has("/usr/lib/rpi-preseed")) return "rpi-preseed";
  if ((await boot.read("user-data")) === undefined) return "systemd";
  const modules = await system.list(CLOUD_INIT_MODULES);
  return modules.length > 0 && !modules.includes("cc_raspberry_pi.py") ? "cloudinit" : "cloudinit-rpi";
}

/** Raspberry Pi OS boots without it, and then ignores the memory settings of the package's units. */
async function enableMemoryCgroup(boot: FatPartition): Promise<void> {
  const text = (await boot.read("cmdline.txt"))?.toString();
  if (text === undefined || kernelParameters(text).includes(MEMORY_CGROUP)) return;
  await boot.write("cmdline.txt", withKernelParameter(text, MEMORY_CGROUP));
}

async function allowLoginClaim(files: string): Promise<void> {
  const path = join(files, LOGIN_CLAIM_FILE);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, LOGIN_CLAIM_TEXT);
}

/** Adds the units that finish the installation at boot. */
async function addUnits(files: string): Promise<void> {
  for (const [directory, name] of [
    [NOTICES, NOTICE],
    [PRESETS, PRESET],
    [UNITS, UNIT],
    [UNITS, SKIP_DIALOG_UNIT],
  ] as const) {
    await cp(join(repositoryRoot, "packaging/image", name), join(files, directory, name));
  }
  const wanted = join(files, UNITS, "multi-user.target.wants");
  await mkdir(wanted);
  for (const unit of [UNIT, SKIP_DIALOG_UNIT]) await symlink(`/${UNITS}/${unit}`, join(wanted, unit));
}

const megabytes = (bytes: number) => Math.ceil(bytes / 1_000_000);
