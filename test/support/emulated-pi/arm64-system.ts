import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Ext4Partition, FatPartition } from "../../../scripts/image/file-systems.ts";
import { run } from "../../../scripts/processes.ts";
import { buildCache } from "../build-cache.ts";
import { cardOffsets, makeCardImage } from "../card-image.ts";
import { debianSystem, RELEASE } from "../machines/system.ts";

const SCRIPT = fileURLToPath(new URL("system.sh", import.meta.url));
/** Enough for the system, a peer and its data. */
const ROOT_MEBIBYTES = 1024;

/**
 * Creates a card image like a downloaded one: Raspberry Pi OS's layout, with Debian for arm64 and its kernel and initramfs
 * on the boot partition.
 *
 * @param address the machine's static address, since its network has no DHCP
 */
export async function makeArm64Image(image: string, address: string): Promise<void> {
  const system = await arm64System();
  makeCardImage(image, join(system, "root"), { rootMebibytes: ROOT_MEBIBYTES });
  const boot = new FatPartition(image, cardOffsets.boot);
  for (const name of readdirSync(join(system, "boot"))) {
    await boot.write(name, readFileSync(join(system, "boot", name)));
  }
  const network = `[Match]\nName=eth0\n[Network]\nAddress=${address}/24\n`;
  await new Ext4Partition(image, cardOffsets.root).write("/etc/systemd/network/eth0.network", network, 0o644);
}

/** @returns a directory with the files of both partitions, `boot` and `root`. Built once (a minute), and kept */
async function arm64System(): Promise<string> {
  const native = await debianSystem();
  const directory = buildCache("arm64-system", basename(native), [SCRIPT]);
  if (existsSync(directory)) return directory;
  mkdirSync(dirname(directory), { recursive: true });
  const temporary = mkdtempSync(`${directory}-`);
  try {
    const code = await run(["sh", SCRIPT, RELEASE, native, temporary], { stdio: ["ignore", 2, 2] });
    if (code !== 0) throw new Error(`system.sh ended with ${code}: see above`);
    if (!existsSync(directory)) renameSync(temporary, directory);
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
  return directory;
}
