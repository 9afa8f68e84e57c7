// Features: upgrades, pins
// test/kubernetes/release-upgrade.test.ts has the upgrade from the last release.
import { lstatSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { OperationView } from "@pi-controller/operations";
import type { GpioView } from "@pi-controller/pins/contract";
import type { NodePage } from "@pi-controller/schema";
import type { UpdateStatus, UpgradeList } from "@pi-controller/upgrades";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { repositoryManifest } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { askItself, type Command, commandOver, upload } from "../support/machines/installed-peer.ts";
import { packLater } from "../support/machines/later-package.ts";
import type { Machine } from "../support/machines/machine.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { MeshWatch } from "../support/machines/mesh-watch.ts";
import { smallPackage } from "../support/machines/small-package.ts";
import { endOf } from "../support/operation-end.ts";
import { Cleanup } from "../support/peer-process.ts";
import type { CertifiedKey } from "../support/publisher.ts";
import {
  buildReleaseFolder,
  type ReleaseServer,
  releaseKey,
  releaseServer,
} from "../support/release-folder.ts";
import { waitFor } from "../support/wait.ts";

const NAMES = ["pi-a", "pi-b", "pi-c"];
const UPGRADED_WITHIN_MS = 600_000;
const FIRST = repositoryManifest().version;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Makes the peer fail to start on one machine. */
function breakOn(hostName: string, directory: string): void {
  const launcher = join(directory, "usr/lib/pi-controller/pi-controller");
  const text = readFileSync(launcher, "utf8");
  writeFileSync(launcher, text.replace("\n", `\n[ "$(uname -n)" = ${hostName} ] && exit 1\n`));
}

describe.skipIf([capabilities.machines, capabilities.repositories].some(skipWithout))(
  "an upgrade of three machines",
  { timeout: UPGRADED_WITHIN_MS },
  () => {
    let machines: readonly Machine[];
    let first: Machine;
    let second: Machine;
    let access: MeshAccess;
    let command: Command;
    let held: readonly GpioView[];
    let watch: MeshWatch;
    let pictl: MachineMesh["pictl"];
    let site: ReleaseServer;
    let key: CertifiedKey;
    const packages = { first: "", broken: "", good: "" };

    beforeAll(async () => {
      const small = await smallPackage(cleanup);
      const directory = cleanup.temporaryDirectory();
      packages.first = small.packageFile;
      packages.broken = join(directory, "broken.deb");
      const change = (unpacked: string) => breakOn("pi-c", unpacked);
      packLater(packages.first, packages.broken, { suffix: "+2", isPacked: true, change });
      packages.good = join(directory, "good.deb");
      packLater(packages.first, packages.good, { suffix: "+3", isPacked: true });
      const mesh = await startMachineMesh(cleanup, NAMES, {
        packageFile: packages.first,
        withLayers: small.withNode,
        kubernetes: false,
      });
      ({ machines, access, command, pictl } = mesh);
      [first, second] = [mesh.machine("pi-a"), mesh.machine("pi-b")];
      [site, key] = await Promise.all([
        releaseServer(cleanup, mesh.lan.addHost("releases")),
        releaseKey(cleanup),
      ]);
    }, UPGRADED_WITHIN_MS);

    const publish = (packageFile: string, by = key) =>
      buildReleaseFolder(site.directory, { address: site.address, key: by, packageFile });
    /** Reserves an output that stays high until its holder changes it. */
    const hold = async (node: string) => {
      const request = { node, resource: "GPIO17", mode: { kind: "output" }, ttlMs: null };
      const granted = await command<GpioView>("POST", "pins", request);
      await command("PUT", `pins/${granted.id}`, { token: granted.token, value: { level: "high" } });
      return granted;
    };
    const haveVersion = (version: string) =>
      waitFor(`all nodes report ${version}`, async () => {
        const { items } = await command<UpgradeList>("GET", "upgrades");
        const known = items.filter((item) => item.isAlive);
        return known.length === NAMES.length && known.every((item) => item.version === version);
      });
    /** Read from any node that answers, since the one that was asked first also goes down briefly. */
    const view = async (id: string) => {
      for (const machine of machines) {
        const ask = commandOver(askItself(machine), access);
        const found = await ask<OperationView>("GET", `operations/${id}`).catch(() => undefined);
        if (found !== undefined) return found;
      }
      throw new Error("No node answers");
    };
    const start = () => command<OperationView>("POST", "upgrades", { password: access.password });

    const check = () => command<UpdateStatus>("POST", "updates/check", {});
    const update = () => command<OperationView>("POST", "updates", { password: access.password });

    it("finds nothing to upgrade in the release that is installed", async () => {
      await publish(packages.first);
      await haveVersion(FIRST);
      await first.run(["tee", "/root/key.asc"], key.publicKey);
      await pictl(
        "updates",
        "pi-controller",
        "enable",
        "--address",
        site.address,
        "--release-key",
        "/root/key.asc",
      );
      const release = { version: FIRST, outdatedNodes: [] };
      expect(await check()).toMatchObject({ keyFingerprint: key.fingerprint, release, problem: null });
    });

    it("rolls back everywhere when it fails on one node, although another one loses power", async () => {
      const { items } = await command<NodePage>("GET", "nodes");
      held = await Promise.all(items.map((node) => hold(node.id)));
      watch = new MeshWatch(machines, access);
      cleanup.add(() => watch.end());

      await upload(first, access, packages.broken);
      const { id } = await start();
      // Not earlier: a test machine loses power one process at a time. The link exists for as long as the node's upgrade lasts.
      const unit = "/etc/systemd/system/multi-user.target.wants/pi-controller-upgrade.service";
      const isInstalling = async () =>
        lstatSync(second.path(unit), { throwIfNoEntry: false }) !== undefined &&
        (await second.attempt(["systemctl", "is-active", "pi-controller-upgrade.service"])).code === 0;
      await waitFor("the first node in line installs it", isInstalling, { everyMs: 50 });
      await second.pullPlug();
      await second.powerOn();
      const ended = await endOf(() => view(id), UPGRADED_WITHIN_MS);
      expect(ended).toMatchObject({
        state: "failed",
        problem: { message: expect.stringContaining("It does not start") },
      });
      const stages = ended.steps
        .filter(({ id: step }) => step.startsWith("install"))
        .map(({ state }) => state);
      expect(stages).toEqual(["undone", "undone", "waiting"]);
      await haveVersion(FIRST);
    });

    it("refuses a newer release that is signed with another key", async () => {
      await publish(packages.good, await releaseKey(cleanup));
      const problem = expect.stringContaining(`not signed with the key ${key.fingerprint}`);
      expect(await check()).toMatchObject({ release: { version: FIRST }, problem });
    });

    it("learns of a newer release", async () => {
      await publish(packages.good);
      expect(await pictl("updates", "pi-controller", "check")).toContain(
        `Pi-Controller ${FIRST}+3 is available`,
      );
    });

    it("refuses a package that was changed on the server", async () => {
      const file = join(site.directory, `pi-controller_${FIRST}+3_${ownArchitecture()}.deb`);
      const genuine = readFileSync(file);
      onTestFinished(() => writeFileSync(file, genuine));
      writeFileSync(file, genuine.with(1_000, genuine.readUInt8(1_000) ^ 1));
      const { id } = await update();
      const problem = {
        message: expect.stringContaining("not the file that the release's signature covers"),
      };
      expect(await endOf(() => view(id), UPGRADED_WITHIN_MS)).toMatchObject({ state: "failed", problem });
      await haveVersion(FIRST);
    });

    it("upgrades to the newer release with one confirmation, after a rollback", async () => {
      const { id } = await update();
      expect(await endOf(() => view(id), UPGRADED_WITHIN_MS)).toMatchObject({ state: "done", problem: null });
      await haveVersion(`${FIRST}+3`);
    });

    it("keeps at least one node responding throughout", async () => {
      await watch.end();
      expect(watch.rounds).toBeGreaterThan(10);
      expect(watch.silentRounds).toBe(0);
    });

    it("preserves every pin's holder and level", async () => {
      expect([...watch.levels]).toEqual(["high"]);
      for (const { id, token } of held) {
        const observed = await command<GpioView>("GET", `pins/${id}`);
        expect(observed).toMatchObject({ token, observed: { value: { level: "high" } } });
        await command("PUT", `pins/${id}`, { token, value: { level: "low" } });
      }
    });

    it("warns of a setting that the older version refuses, when a node goes back by hand", async () => {
      await second.run(["tee", "--append", "/etc/pi-controller/config.yaml"], "newer-limit: 5\n");
      await second.copy(packages.first, "/root/old.deb");
      const { stderr } = await second.attempt(["dpkg", "--force-confold", "--install", "/root/old.deb"]);
      expect(stderr).toMatch(/will not start.*\s+newer-limit /);
    });
  },
);
