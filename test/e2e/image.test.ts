// Features: machine, nodes
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { NodePage, SessionStatus } from "@pi-controller/schema";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Ext4Partition } from "../../scripts/image/file-systems.ts";
import { makeImage } from "../../scripts/image/make-image.ts";
import { writePublicImage } from "../../scripts/image/public-image.ts";
import { becomesMember, claimMesh, randomPassword } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectFits, goToPage, launchBrowser, nodeRow, onPhone, openPage } from "../support/browser.ts";
import { cardOffsets, makeCardImage } from "../support/card-image.ts";
import {
  CLOUD_INIT_SETTINGS,
  claimInBrowser,
  cloudInitFiles,
  enterPiLogin,
  firstRunScript,
  makeLikeDownloaded,
  PI_LOGIN,
  submitApproval,
  writeCard,
} from "../support/imager.ts";
import { askOver, commandOver, shownCode, statusOf } from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { debianSystem } from "../support/machines/system.ts";
import type { Host } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const SETTINGS = "boot/firmware/pi-controller.yaml";
const CODE = "ABCDE-FGHJK-MNPQR-STVWX";
const WIFI = "wifi:\r\n  name: Home\r\n  password: wifi-secret\r\n  country: DE\r\n";
// A process can have only one LAN, so each suite cleans up after itself.
const cleanup = new Cleanup();

/** Builds a card image with a full system and our package. @returns a folder with the card's contents */
async function cardWith(settings: string): Promise<string> {
  const [packageFile = ""] = await makePackages([ownArchitecture()]);
  const directory = cleanup.temporaryDirectory("pi-controller-card-");
  const [from, to] = [join(directory, "from.img"), join(directory, "card.img")];
  makeCardImage(from, await debianSystem(), { rootMebibytes: 768 });
  const bootFiles = { "pi-controller.yaml": settings };
  await makeImage({ from, to, packageFile, architecture: ownArchitecture(), bootFiles });
  expect(statSync(to).size).toBe(statSync(from).size);
  return contentsOfCard(directory);
}

/** Builds a release's image of a system with cloud-init, and writes it to a card. @returns a folder with the card's contents */
async function publicCard(): Promise<string> {
  const [packageFile = ""] = await makePackages([ownArchitecture()]);
  const directory = cleanup.temporaryDirectory("pi-controller-card-");
  const [from, release] = [join(directory, "from.img"), join(directory, "release")];
  makeCardImage(from, await debianSystem(["cloud-init"]), { rootMebibytes: 768 });
  await makeLikeDownloaded(from);
  const system = new Ext4Partition(from, cardOffsets.root);
  // With this, systemd makes an id and sshd its keys. Without the file, the test's own tools would.
  await system.write("/etc/machine-id", "uninitialized\n", 0o444);
  // systemd then also applies its presets, and would wait two minutes for a network that networkd does not manage.
  await system.write("/usr/lib/systemd/system-preset/10-test.preset", "disable systemd-networkd*\n", 0o644);
  await system.write("/etc/cloud/cloud.cfg.d/99_boot-partition.cfg", CLOUD_INIT_SETTINGS, 0o644);
  const address = "https://example.org/pi-controller";
  await writePublicImage(release, {
    from,
    packageFile,
    architecture: ownArchitecture(),
    address,
    compression: 0,
  });
  await writeCard(release, join(directory, "card.img"));
  return contentsOfCard(directory);
}

/** Copies the files of card.img in this directory to a folder, as a Pi mounts them. */
async function contentsOfCard(directory: string): Promise<string> {
  const system = join(directory, "system");
  mkdirSync(join(system, "boot/firmware"), { recursive: true });
  const run = (program: string, ...args: readonly string[]) =>
    execFileSync(program, args, { cwd: directory, stdio: "pipe" });
  run("debugfs", "-R", "rdump / system", `card.img?offset=${cardOffsets.root}`);
  run("mcopy", "-s", "-i", `card.img@@${cardOffsets.boot}`, "::/", "system/boot/firmware/");
  // debugfs leaves devices out.
  run("cp", "--archive", join(await debianSystem(), "dev"), system);
  return system;
}

const runs = (machine: Machine) =>
  waitFor("the peer runs", async () => (await machine.attempt(["pi-controller", "status"])).code === 0, {
    everyMs: 1_000,
  });

/** Asks a machine for its set-up code, with the login that Imager was given. */
function askForCode(from: Host, machine: Machine) {
  return askOver({ host: from }, machine)("/api/v2/setup/code", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(PI_LOGIN),
  });
}

describe.skipIf(skipWithout(capabilities.machines) || skipWithout(capabilities.images))(
  "the SD card image",
  () => {
    let lan: MachineLan;
    let pi: Machine;
    beforeAll(async () => {
      const system = await cardWith(`name: pi-kitchen\r\nsetup-code: ${CODE}\r\n${WIFI}`);
      lan = await MachineLan.start(cleanup, { system });
      pi = await lan.boot("pi-a");
    });
    afterAll(() => cleanup.run());

    it("installs the peer offline at first boot, and cleans up afterwards", async () => {
      await runs(pi);
      expect(await statusOf(pi)).toContain(`https://${pi.host.address}:8080`);
      const isGone = () => !existsSync(pi.path("/etc/issue.d/pi-controller-install.issue"));
      await waitFor("the installation has ended", isGone);
      expect(await pi.run(["systemctl", "is-enabled", "pi-controller.service"])).toBe("enabled");
    });

    it("reads the name and set-up code from the card's file, and reports a line that fails", async () => {
      expect(await pi.run(["hostname"])).toBe("pi-kitchen");
      expect(await shownCode(pi)).toBe(CODE);
      const read = (path: string) => readFileSync(pi.path(path), "utf8");
      expect(read(`/${SETTINGS}`)).toContain("setup-code: taken\r\n");
      const errors = read("/boot/firmware/pi-controller-errors.txt");
      expect(errors).toContain(
        "pi-controller.yaml, line 4: wifi could not be set: NetworkManager is required",
      );
      const log = await pi.run(["journalctl", "--unit=pi-controller-card", "--output=cat"]);
      expect(log).toContain("pi-controller.yaml, line 4");
      for (const secret of [CODE, "wifi-secret"]) expect(log + errors).not.toContain(secret);
    });

    it("accepts no login in place of its set-up code", async () => {
      const { body } = await askForCode(pi.host, pi);
      expect(body).toMatchObject({ detail: expect.stringContaining("does not accept the Pi's user") });
    });

    it("authorizes the card's SSH key for the first user, replacing the previous key", async () => {
      await pi.run(["useradd", "--uid=1000", "--create-home", "--shell=/usr/sbin/nologin", "pi"]);
      const logIn = (key: string) =>
        pi.attempt([
          "ssh",
          "-i",
          key,
          "-o",
          "BatchMode=yes",
          "-o",
          "StrictHostKeyChecking=no",
          "pi@localhost",
          "whoami",
        ]);
      for (const key of ["/root/first", "/root/second"]) {
        await pi.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key]);
        const settings = `name: pi-kitchen\nssh-key: ${readFileSync(pi.path(`${key}.pub`), "utf8")}`;
        writeFileSync(pi.path(`/${SETTINGS}`), settings);
        await pi.run(["systemctl", "restart", "pi-controller"]);
        expect(existsSync(pi.path("/boot/firmware/pi-controller-errors.txt"))).toBe(false);
        await waitFor("the key logs in", async () => (await logIn(key)).stdout.trim() === "pi", {
          everyMs: 1_000,
        });
      }
      expect((await logIn("/root/first")).stderr).toContain("Permission denied");
    });

    it("joins a mesh automatically with a join token on the card", async () => {
      const ask = askOver(pi, pi);
      const access = await claimMesh(ask, { code: CODE, meshName: "garden" });
      const wanted = { uses: 1, expiresInHours: 1, password: access.password };
      const command = commandOver(ask, access);
      const { token } = await command<{ token: string }>("POST", "join-tokens", wanted);
      const other = await lan.boot("pi-b", { [SETTINGS]: `name: pi-attic\njoin-token: ${token}\n` });
      await runs(other);
      await becomesMember(askOver(pi, other));
      expect(await statusOf(other)).toContain("pi-attic is a node of the mesh garden");
      expect(readFileSync(other.path(`/${SETTINGS}`), "utf8")).toBe(
        "name: pi-attic\r\njoin-token: taken\r\n",
      );
      expect(existsSync(other.path("/var/lib/pi-controller/join-token"))).toBe(false);
      expect(await other.run(["journalctl", "--output=cat"])).not.toContain(token);

      // Enabling system partition protection through another node changes the same file.
      const { items } = await command<NodePage>("GET", "nodes?name=pi-attic");
      const path = `nodes/${items[0]?.id}/protection`;
      const off = { available: true, protected: false, afterRestart: false, problem: null };
      await expect.poll(() => command("GET", path)).toEqual(off);
      const { password } = access;
      expect(await command("PUT", path, { protected: true, password })).toEqual({
        ...off,
        afterRestart: true,
      });
      expect(readFileSync(other.path(`/${SETTINGS}`), "utf8")).toMatch(/taken\r\nread-only-root: yes\r\n$/);
      expect(readFileSync(other.path("/boot/firmware/cmdline.txt"), "utf8")).toContain(" init=/usr/lib/");
    });
  },
);

describe.skipIf(
  skipWithout(capabilities.machines) || skipWithout(capabilities.images) || skipWithout(capabilities.browser),
)("two cards from a release's image", () => {
  const password = randomPassword();
  let phone: Host;
  /** Has Imager's settings for cloud-init. */
  let first: Machine;
  /** Has no settings at first. */
  let second: Machine;
  let page: Page;

  beforeAll(async () => {
    const lan = await MachineLan.start(cleanup, { system: await publicCard() });
    const onBootPartition = (files: Readonly<Record<string, string>>) =>
      Object.fromEntries(Object.entries(files).map(([name, text]) => [`boot/firmware/${name}`, text]));
    phone = lan.addHost("phone");
    first = await lan.boot("first", onBootPartition(cloudInitFiles("pi-kitchen")));
    second = await lan.boot("second", { "etc/cloud/cloud-init.disabled": "" });
    await Promise.all([runs(first), runs(second)]);
  });
  afterAll(() => cleanup.run());

  it("share no set-up code, node identity, machine id or SSH host key", async () => {
    const identityOf = async (machine: Machine) => [
      await shownCode(machine),
      ((await askOver({ host: phone }, machine)("/api/v2/session")).body as SessionStatus).node,
      await machine.run(["grep", "--extended-regexp", "^[0-9a-f]{32}$", "/etc/machine-id"]),
      await machine.run(["cut", "--delimiter= ", "--fields=2", "/etc/ssh/ssh_host_ed25519_key.pub"]),
    ];
    const all = [...(await identityOf(first)), ...(await identityOf(second))];
    expect([...new Set(all)]).toEqual(all);
  });

  it("cannot be claimed with a login that they were not given", async () => {
    const { body } = await askForCode(phone, second);
    expect(body).toMatchObject({ detail: expect.stringContaining("no user with a password") });
  });

  it("refuse a wrong password on the set-up page", async () => {
    const browser = await launchBrowser(cleanup, phone);
    ({ page } = await openPage(cleanup, browser, `https://${first.host.address}:8080`, onPhone));
    await page.getByRole("heading", { level: 1, name: "Set up pi-kitchen" }).waitFor();
    await enterPiLogin(page, "a neighbour's guess");
    await page.getByRole("button", { name: "Continue" }).click();
    await page.getByText("Wrong user name or password for this Pi").waitFor();
  });

  it("are claimed on a phone with the user and password from Imager, only once", async () => {
    await claimInBrowser(page, password);
    expect((await askForCode(phone, first)).status).toBeGreaterThanOrEqual(400);
  });

  it("are approved in the page with the user and password from Imager", async () => {
    writeFileSync(second.path("/boot/firmware/firstrun.sh"), firstRunScript("pi-attic"));
    await second.run(["sh", "-e", "/boot/firmware/firstrun.sh"]);
    await second.reboot();
    await goToPage(page, "Nodes");
    await page.getByRole("button", { name: "Approve pi-attic" }).click();
    await enterPiLogin(page, "a typing mistake");
    await submitApproval(page, password);
    await page.getByRole("dialog").getByText("Wrong user name or password for this Pi").waitFor();
    await enterPiLogin(page);
    await expectFits(page, "approve-login");
    await submitApproval(page, password);
    await page.getByRole("button", { name: "Done" }).click();
    await nodeRow(page, "pi-attic").getByText("alive").waitFor();
  });

  it("keep the password out of their journals and data", async () => {
    for (const machine of [first, second]) {
      expect(await machine.run(["journalctl", "--output=cat"])).not.toContain("Wiese");
      const found = await machine.attempt(["grep", "--recursive", "Wiese", "/var/lib/pi-controller"]);
      expect(found.code).toBe(1);
    }
  });
});
