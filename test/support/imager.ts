// What Raspberry Pi Imager does with a release, and what its user then does in the browser.
import { execFileSync } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Page } from "playwright-core";
import { expect } from "vitest";
import {
  IMAGER_HASH,
  IMAGER_YESCRYPT_HASH,
  PI_LOGIN,
} from "../../packages/core/trust/src/testing/pi-login.ts";
import { Ext4Partition } from "../../scripts/image/file-systems.ts";
import { digestOf } from "../../scripts/image/imager-manifest.ts";
import { expectFits } from "./browser.ts";
import { cardOffsets } from "./card-image.ts";

export { PI_LOGIN };

/** Imager adds this to cmdline.txt. It writes /boot, which Raspberry Pi OS corrects to the partition's mount point. */
export const FIRST_RUN_ARGUMENTS =
  "systemd.run=/boot/firmware/firstrun.sh systemd.run_success_action=reboot systemd.unit=kernel-command-line.target";

/** Where Raspberry Pi OS tells cloud-init to look. It must ask no metadata service, and the test owns the network. */
export const CLOUD_INIT_SETTINGS = `datasource_list: [NoCloud, None]
datasource:
  NoCloud:
    seedfrom: file:///boot/firmware/
network:
  config: disabled
`;

/** Makes a Debian image like a downloaded Raspberry Pi OS: it has no SSH host keys, and its first user `pi` is locked. */
export async function makeLikeDownloaded(image: string): Promise<void> {
  const system = new Ext4Partition(image, cardOffsets.root);
  for (const name of (await system.list("/etc/ssh")).filter((file) => file.startsWith("ssh_host_"))) {
    const device = `${basename(image)}?offset=${cardOffsets.root}`;
    execFileSync("debugfs", ["-w", "-R", `rm /etc/ssh/${name}`, device], {
      cwd: dirname(image),
      stdio: "pipe",
    });
  }
  for (const [path, line, mode] of [
    ["/etc/passwd", "pi:x:1000:1000::/home/pi:/bin/bash", 0o644],
    ["/etc/group", "pi:x:1000:", 0o644],
    ["/etc/shadow", "pi:!:20000:0:99999:7:::", 0o600],
  ] as const) {
    await system.write(path, `${String(await system.read(path))}${line}\n`, mode);
  }
}

/** Unpacks the image that a release's list names into `card`, and checks its size and hash. */
export async function writeCard(release: string, card: string): Promise<void> {
  const list = JSON.parse(readFileSync(join(release, "os-list.json"), "utf8")) as {
    readonly os_list: readonly [{ url: string; extract_size: number; extract_sha256: string }];
  };
  const [{ extract_sha256: sha256, extract_size: size, url }] = list.os_list;
  const output = openSync(card, "w");
  try {
    execFileSync("xz", ["--decompress", "--stdout", join(release, basename(url))], {
      stdio: ["ignore", output, "inherit"],
    });
  } finally {
    closeSync(output);
  }
  expect(await digestOf(card)).toEqual({ size, sha256 });
}

/** The settings of Imager's formats `cloudinit` and `cloudinit-rpi`, without the package that it would download. */
export function cloudInitFiles(hostName: string): Readonly<Record<string, string>> {
  return {
    "meta-data": "instance-id: rpi-imager-1\n",
    "user-data": `#cloud-config
manage_resolv_conf: false
hostname: ${hostName}
manage_etc_hosts: true
user:
  name: ${PI_LOGIN.piUser}
  shell: /bin/bash
  lock_passwd: false
  passwd: "${IMAGER_YESCRYPT_HASH}"
  sudo: null
`,
  };
}

/** The steps of firstrun.sh, in Imager's format `systemd`, on a system without Raspberry Pi's own tools. */
export function firstRunScript(hostName: string): string {
  return `#!/bin/sh
echo ${hostName} > /etc/hostname
echo 'pi:${IMAGER_HASH}' | chpasswd --encrypted
usermod --login ${PI_LOGIN.piUser} pi
groupmod --new-name ${PI_LOGIN.piUser} pi
rm /boot/firmware/firstrun.sh
sed -i 's/ systemd.run.*//' /boot/firmware/cmdline.txt
`;
}

/** Fills in the Pi's login, on the set-up page or in the dialog that approves a node. */
export async function enterPiLogin(page: Page, password = PI_LOGIN.piPassword): Promise<void> {
  await page.getByLabel("Pi user name", { exact: true }).fill(PI_LOGIN.piUser);
  await page.getByLabel("Pi password", { exact: true }).fill(password);
}

/** Claims the Pi whose set-up page is shown, and waits for its overview. @param password for the mesh's admin */
export async function claimInBrowser(page: Page, password: string): Promise<void> {
  await enterPiLogin(page);
  await expectFits(page, "claim-login");
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.getByLabel("Repeat password", { exact: true }).fill(password);
  await expectFits(page, "claim-mesh");
  await page.getByRole("button", { name: "Create mesh" }).click();
  await page
    .getByRole("dialog", { name: "Create emergency kit" })
    .getByRole("button", { name: "Later" })
    .click();
  await page.getByRole("region", { name: "Nodes" }).getByText("1 of 1 up").waitFor();
}

/** Submits the dialog that approves a node, once the node's login or code is in it. */
export async function submitApproval(page: Page, password: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Your password", { exact: true }).fill(password);
  await dialog.getByRole("button", { name: "Approve", exact: true }).click();
}
