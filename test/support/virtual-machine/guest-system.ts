// The layers that turn the file system of the test machines into that of a virtual machine.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { downloadPackagesOf } from "../../../scripts/debian-source.ts";
import { buildCache } from "../build-cache.ts";
import { RELEASE } from "../machines/system.ts";

const UNITS = "etc/systemd/system";

/** @returns a layer with Debian's User Mode Linux and its modules. It is downloaded once, and cached. */
export function kernelLayer(): string {
  const layer = buildCache("user-mode-linux", RELEASE, []);
  if (existsSync(layer)) return layer;
  mkdirSync(dirname(layer), { recursive: true });
  const temporary = mkdtempSync(`${layer}-`);
  try {
    const [file = ""] = downloadPackagesOf(RELEASE, ["user-mode-linux"], temporary);
    const unpacked = join(temporary, "layer");
    execFileSync("dpkg-deb", ["--extract", file, unpacked]);
    renameSync(join(unpacked, "usr/lib/uml/modules"), join(unpacked, "usr/lib/modules"));
    if (!existsSync(layer)) renameSync(unpacked, layer);
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
  return layer;
}

/** Writes a layer with one machine's identity and network settings. */
export function writeSettingsLayer(
  layer: string,
  { name, address, publicKey }: Readonly<Record<"name" | "address" | "publicKey", string>>,
): void {
  const files = {
    "etc/hostname": [name],
    "etc/hosts": [`127.0.0.1 localhost ${name}`],
    "etc/machine-id": [randomBytes(16).toString("hex")],
    "etc/resolv.conf": [],
    "root/.ssh/authorized_keys": [publicKey],
    // systemd-networkd would wait for udev, which the system does not have.
    [`${UNITS}/address.service`]: [
      ...["[Unit]", "Before=network.target", "[Service]", "Type=oneshot"],
      `ExecStart=ip address add ${address}/24 dev eth0`,
      "ExecStart=ip link set eth0 up",
    ],
    [`${UNITS}/multi-user.target.d/guest.conf`]: ["[Unit]", "Wants=address.service"],
    // Unlike the test machines, this one has a real disk, on which podman can use its usual driver.
    "etc/containers/storage.conf": [
      ...["[storage]", 'driver = "overlay"'],
      ...['runroot = "/run/containers/storage"', 'graphroot = "/var/lib/containers/storage"'],
    ],
  };
  for (const [path, lines] of Object.entries(files)) {
    mkdirSync(dirname(join(layer, path)), { recursive: true });
    writeFileSync(join(layer, path), `${lines.join("\n")}\n`);
  }
  symlinkSync("/dev/null", join(layer, UNITS, "getty.target"));
}
