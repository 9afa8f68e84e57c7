// Features: machine
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { makeImage } from "../../scripts/image/make-image.ts";
import { becomesMember, claimMesh } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { cardOffsets, makeCardImage } from "../support/card-image.ts";
import { askOver, commandOver, shownCode, statusOf } from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { debianSystem } from "../support/machines/system.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const SETTINGS = "boot/firmware/pi-controller.yaml";
const CODE = "ABCDE-FGHJK-MNPQR-STVWX";
const WIFI = "wifi:\r\n  name: Home\r\n  password: wifi-secret\r\n  country: DE\r\n";
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Builds a card image with a full system and our package. @returns a folder with the card's contents, as a Pi mounts them */
async function cardWith(settings: string): Promise<string> {
  const [packageFile = ""] = await makePackages([ownArchitecture()]);
  const directory = cleanup.temporaryDirectory("pi-controller-card-");
  const [from, to, system] = [
    join(directory, "from.img"),
    join(directory, "to.img"),
    join(directory, "system"),
  ];
  makeCardImage(from, await debianSystem(), { rootMebibytes: 768 });
  const bootFiles = { "pi-controller.yaml": settings };
  await makeImage({ from, to, packageFile, architecture: ownArchitecture(), bootFiles });
  expect(statSync(to).size).toBe(statSync(from).size);
  mkdirSync(join(system, "boot/firmware"), { recursive: true });
  const run = (program: string, ...args: readonly string[]) =>
    execFileSync(program, args, { cwd: directory, stdio: "pipe" });
  run("debugfs", "-R", "rdump / system", `to.img?offset=${cardOffsets.root}`);
  run("mcopy", "-s", "-i", `to.img@@${cardOffsets.boot}`, "::/", "system/boot/firmware/");
  // debugfs leaves devices out.
  run("cp", "--archive", join(await debianSystem(), "dev"), system);
  return system;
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

    const runs = (machine: Machine) =>
      waitFor("the peer runs", async () => (await machine.attempt(["pi-controller", "status"])).code === 0, {
        everyMs: 1_000,
      });

    it("installs the peer offline at first boot, and cleans up afterwards", async () => {
      await runs(pi);
      expect(await statusOf(pi)).toContain(`https://${pi.host.address}:8080`);
      const isGone = () => !existsSync(pi.path("/etc/issue.d/pi-controller-install.issue"));
      await waitFor("the installation has ended", isGone);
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
