// Features: provisioning
import { spawn } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type InstallationPage, installCommand } from "@pi-controller/provisioning/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { becomesMember, claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { writeRepository } from "../../scripts/package/repository.ts";
import { keptKey } from "../../scripts/package/signing-key.ts";
import { repositoryManifest } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { askOver, commandOver, shownCode, statusOf } from "../support/machines/installed-peer.ts";
import { packLater } from "../support/machines/later-package.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { smallPackage } from "../support/machines/small-package.ts";
import { debianSystem } from "../support/machines/system.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const SETTINGS = "/etc/pi-controller/config.yaml";
const SOURCES = "/etc/apt/sources.list.d/pi-controller.sources";
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.machines) || skipWithout(capabilities.repositories))(
  "the package repository on an ordinary web server",
  () => {
    const { version } = repositoryManifest();
    const directory = cleanup.temporaryDirectory();
    const keys = cleanup.temporaryDirectory();
    let address: string;
    let packageFile: string;
    let pi: Machine;
    let other: Machine;
    let lan: MachineLan;
    let access: MeshAccess;
    const publish = async (keyName = "own") =>
      writeRepository(directory, { address, key: await keptKey(join(keys, keyName)) });

    beforeAll(async () => {
      const small = await smallPackage(cleanup);
      packageFile = small.packageFile;
      copyFileSync(packageFile, join(directory, `pi-controller_${version}_${ownArchitecture()}.deb`));
      lan = await MachineLan.start(cleanup, { system: small.withNode(await debianSystem()) });
      const shop = lan.addHost("shop");
      [pi, other] = [await lan.boot("pi-a"), await lan.boot("pi-b")];
      address = `http://${shop.address}:8000`;
      const [program, ...args] = [...shop.wrapper, "python3", "-m", "http.server", "8000"];
      const server = spawn(program, args, { cwd: directory, stdio: "ignore" });
      cleanup.add(() => server.kill());
      await publish();
      const answers = async () => (await pi.attempt(["curl", "--silent", "--head", address])).code === 0;
      await waitFor("the web server", answers);
    });

    const installed = (machine: Machine) =>
      machine.run(["dpkg-query", "--show", "--showformat=${Version}", "pi-controller"]);
    const mainPid = (machine: Machine) =>
      machine.run(["systemctl", "show", "pi-controller", "--property=MainPID"]);
    /** As people type it. */
    const script = (machine: Machine, ...args: readonly string[]) =>
      machine.attempt([
        "sh",
        "-c",
        `curl --fail --silent --show-error ${address}/install.sh | sh -s - "$@"`,
        "sh",
        ...args,
      ]);

    it("lets apt install and upgrade the peer, keeping its settings", async () => {
      await pi.copy(join(directory, "pi-controller.sources"), SOURCES);
      await pi.run(["apt-get", "update"]);
      await pi.run(["apt-get", "install", "--yes", "pi-controller"]);
      expect(await installed(pi)).toBe(version);
      const settings = "# mine\nlog-level: warn\n";
      writeFileSync(pi.path(SETTINGS), settings);
      const before = await mainPid(pi);
      packLater(packageFile, join(directory, `pi-controller_${version}+later_${ownArchitecture()}.deb`), {
        isPacked: true,
      });
      await publish();
      await pi.run(["apt-get", "update"]);
      await pi.run(["apt-get", "upgrade", "--yes"]);
      expect(await installed(pi)).toBe(`${version}+later`);
      expect(await mainPid(pi)).not.toBe(before);
      expect(readFileSync(pi.path(SETTINGS), "utf8")).toBe(settings);
      expect(await shownCode(pi)).toMatch(/^[0-9A-Z-]{23}$/);
    });

    it("is rejected if it is signed with another key", async () => {
      await publish("another");
      const { code, stderr } = await pi.attempt(["apt-get", "update", "--error-on=any"]);
      expect(code).not.toBe(0);
      expect(stderr).toMatch(/Missing key|not signed/);
      await publish();
    });

    it("has an idempotent install script that sets up the first node", async () => {
      const wanted = ["--cluster-init", "--web-ui-port=8081", "--node-role", "server"];
      const dry = await script(other, ...wanted, "--dry-run");
      expect(dry.stdout + dry.stderr).toContain("Would run: apt-get");
      expect((await other.attempt(["dpkg-query", "--status", "pi-controller"])).code).not.toBe(0);

      const first = await script(other, ...wanted);
      expect(first.code, first.stdout + first.stderr).toBe(0);
      expect(first.stdout).toContain(`https://${other.host.address}:8081`);
      expect(first.stdout).toContain(await shownCode(other));
      expect(first.stdout).toContain("sudo apt purge pi-controller");
      const before = await mainPid(other);
      expect((await script(other, ...wanted)).code).toBe(0);
      expect(await mainPid(other)).toBe(before);
    });

    it("has an install script that allows apps, and finishes even if Docker cannot be installed", async () => {
      const permission = () => readFileSync(other.path("/etc/pi-controller/apps.yaml"), "utf8");
      // Only our own repository is left, which has no Docker.
      await other.run(["rm", "/etc/apt/sources.list"]);
      const { code, stdout, stderr } = await script(other, "--allow-apps");
      expect(code, stdout + stderr).toBe(0);
      expect(stderr).toContain("To try again: sudo pi-controller allow-apps");
      expect(permission()).toContain("allow-apps: true");
      await other.run(["sudo", "pi-controller", "allow-apps", "--off"]);
      expect(permission()).toContain("allow-apps: false");
    });

    it("has an install script that joins a mesh with a join token, also from a folder", async () => {
      await pi.run(["apt-get", "purge", "--yes", "pi-controller"]);
      const ask = askOver(pi, other, 8081);
      access = await claimMesh(ask, { code: await shownCode(other), meshName: "garden" });
      await becomesMember(ask);
      const wanted = { uses: 1, expiresInHours: 1, password: access.password };
      const { token } = await commandOver(ask, access)<{ token: string }>("POST", "join-tokens", wanted);
      await pi.copy(directory, "/media/stick");
      const joining = [`--server=https://${other.host.address}:8081`, "--token", token, "--name=pi-attic"];
      const { code, stdout, stderr } = await pi.attempt(["sh", "/media/stick/install.sh", ...joining]);
      expect(code, stdout + stderr).toBe(0);
      expect(await installed(pi)).toBe(`${version}+later`);
      expect(await statusOf(pi)).toContain("pi-attic is a node of the mesh garden");
      expect(stdout + stderr).not.toContain(token);
    });

    it("installs from a node of the mesh with the one-line command that its page shows", async () => {
      const fresh = await lan.boot("pi-c");
      const ask = askOver(pi, other, 8081);
      const command = commandOver(ask, access);
      const installation = await command<InstallationPage>("GET", "installation");
      const wanted = { uses: 1, expiresInHours: 1, password: access.password };
      const { token } = await command<{ token: string }>("POST", "join-tokens", wanted);
      const run = (page: InstallationPage, shown: string) =>
        fresh.attempt(["bash", "-o", "pipefail", "-c", installCommand(page, shown)]);
      const otherKey = `sha256//${Buffer.alloc(32, 1).toString("base64")}`;
      expect((await run({ ...installation, publicKey: otherKey }, token)).stderr).toContain("public key");
      expect(
        (
          await run(
            installation,
            token.replace(/.$/, (last) => (last === "A" ? "E" : "A")),
          )
        ).stderr,
      ).toContain("401");
      const { code, stdout, stderr } = await run(installation, token);
      expect(code, stdout + stderr).toBe(0);
      expect(await statusOf(fresh)).toContain("pi-c is a node of the mesh garden");
      for (const machine of [fresh, other]) {
        expect(await machine.run(["journalctl", "--output=cat"])).not.toContain(token);
      }
      // It has admitted the one node that it was created for.
      expect((await run(installation, token)).stderr).toContain("401");
    });

    it.each([
      ["a 32-bit system", "dpkg", "echo armhf", [], "64-bit Raspberry Pi OS"],
      ["a user who is not root", "id", "echo 1000", [], "sudo"],
      ["a clock that was never set", "date", "echo 0", [], "clock is wrong"],
      ["a full disk", "df", "printf 'a\\nb 1 1 2048 1\\n'", [], "only 2 MB free"],
      ["a malformed token", "true", "", ["--token=secret"], "starts with picjoin_"],
      ["a new mesh with a token", "true", "", ["--cluster-init", "--token=picjoin_a"], "choose"],
      ["a server without a token", "true", "", ["--server=https://pi-a:8080"], "needs --token"],
      ["an unknown option", "true", "", ["--rolle=server"], "--rolle is unknown"],
    ])("says what to do about %s", async (_case, program, answer, args, advice) => {
      const fake = "/root/fake";
      mkdirSync(other.path(fake), { recursive: true });
      writeFileSync(other.path(`${fake}/${program}`), `#!/bin/sh\n${answer}\n`, { mode: 0o755 });
      const path = `PATH=${fake}:/usr/sbin:/usr/bin:/sbin:/bin`;
      await other.copy(join(directory, "install.sh"), "/root/install.sh");
      const { code, stderr } = await other.attempt(["env", path, "sh", "/root/install.sh", ...args]);
      await other.run(["rm", "-r", fake]);
      expect(code).toBe(1);
      expect(stderr).toContain(advice);
      expect(stderr).not.toContain("secret");
    });
  },
);
