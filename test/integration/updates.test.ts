// Features: upgrades
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { DAY_MS, HOUR_MS, MeshError } from "@pi-controller/schema";
import {
  checkUpdates,
  disableUpdates,
  enableUpdates,
  planUpdate,
  startUpdate,
} from "@pi-controller/upgrades";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { saveBackupPart } from "../../packages/features/upgrades/src/testing/backup-part.ts";
import { releasesCollection } from "../../packages/features/upgrades/src/updates/check-records.ts";
import { NIST_KEY } from "../../packages/features/upgrades/src/updates/testing/samples.ts";
import { keptKey, type SigningKey } from "../../scripts/package/signing-key.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { writeSignedDescription } from "../support/publisher.ts";
import { startUpdateMesh, type UpdateMeshOptions } from "../support/update-mesh.ts";

/** When the virtual clock starts. */
const START_MS = Date.UTC(2026, 0, 1);
const ADDRESS = "https://releases.invalid/pi";
const CHANGELOG = "## 0.4.0\n\nFour\n\n## 0.3.0\n\n<b>Three</b>\n\n## 0.2.0\n\nTwo\n";
const password = TEST_PASSWORD;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

async function publish(version: string, key: SigningKey, publishedAtMs: number): Promise<string> {
  const directory = cleanup.temporaryDirectory();
  const packages = ["arm64", "amd64", "riscv64"].map((architecture) => ({
    architecture,
    name: `${architecture}.deb`,
  }));
  for (const { name } of packages) writeFileSync(join(directory, name), `${version} ${name}`);
  const changelog = CHANGELOG.slice(CHANGELOG.indexOf(`## ${version}`));
  await writeSignedDescription(directory, { version, key, packages, changelog, publishedAtMs });
  return directory;
}

describe.skipIf(skipWithout(capabilities.repositories))("updates", () => {
  const folders = { three: "", four: "", byOtherKey: "" };
  let key: SigningKey;
  let otherKey: SigningKey;
  beforeAll(async () => {
    const keys = cleanup.temporaryDirectory();
    [key, otherKey] = await Promise.all([keptKey(join(keys, "own")), keptKey(join(keys, "other"))]);
    folders.three = await publish("0.3.0", key, START_MS - 2 * DAY_MS);
    folders.four = await publish("0.4.0", key, START_MS - DAY_MS);
    folders.byOtherKey = await publish("0.4.0", otherKey, START_MS);
  });

  const start = (options: Partial<UpdateMeshOptions> = {}) =>
    startUpdateMesh({
      directory: folders.three,
      origin: { address: ADDRESS, publicKey: key.publicKey },
      ...options,
    });
  const startEnabled = async (options?: Partial<UpdateMeshOptions>) => {
    const world = await start(options);
    await world.enable();
    return { ...world, check: () => world.mesh.call(checkUpdates, {}) };
  };
  const descriptionIn = (folder: string) => readFileSync(join(folder, "update.json"), "utf8");

  describe("the setting", () => {
    it("is off by default, and nothing is requested", async () => {
      const { mesh, site, status } = await start();
      await mesh.clock.advance(2 * DAY_MS);
      expect(await status()).toMatchObject({ enabled: false, address: ADDRESS });
      await expect(mesh.call(checkUpdates, {})).rejects.toThrow("Checks for new releases are off");
      expect(site.requests).toEqual([]);
    });

    it("ends the checks and deletes their records when it is turned off", async () => {
      const { check, mesh, site } = await startEnabled();
      await check();
      await mesh.call(disableUpdates, {});
      await mesh.clock.advance(2 * DAY_MS);
      expect(site.requests).toHaveLength(1);
      expect(mesh.node("a").documents.own.collection(releasesCollection).all()).toEqual([]);
    });

    it.each([
      ["address", {}],
      ["address", { address: "https://ada:secret@releases.invalid" }],
      ["releaseKey", { address: ADDRESS }],
      ["releaseKey", { address: ADDRESS, releaseKey: NIST_KEY }],
    ])("names the missing or invalid %s on a node that is no release (%#)", async (field, source) => {
      const { enable, status } = await start({ origin: undefined });
      await expect(enable(source)).rejects.toMatchObject({ details: { fields: [{ field }] } });
      expect((await status()).enabled).toBe(false);
    });

    it("needs the user's password", async () => {
      const { mesh, status } = await start();
      await expect(mesh.call(enableUpdates, { password: "not the password" })).rejects.toThrow(MeshError);
      expect((await status()).enabled).toBe(false);
    });

    it("is restored from a backup with the key that a user chose", async () => {
      const { enable, mesh, status } = await start();
      await enable({ releaseKey: otherKey.publicKey });
      const restore = await saveBackupPart(mesh);
      await mesh.call(disableUpdates, {});
      expect(await restore(password)).toEqual(["checks"]);
      expect(await status()).toMatchObject({ enabled: true, keyFingerprint: otherKey.fingerprint });
    });
  });

  describe("the daily check", () => {
    it("is made once a day by one node", async () => {
      const { mesh, site } = await startEnabled();
      await mesh.clock.advance(2 * DAY_MS + HOUR_MS);
      expect(site.requests).toHaveLength(3);
      expect(new Set(site.requests).size).toBe(1);
    });

    it("tells every node what is new since the installed version, with one event", async () => {
      const { events, mesh, status } = await startEnabled({ directory: folders.four });
      await mesh.clock.advance(DAY_MS + HOUR_MS);
      const changes = [
        { version: "0.4.0", text: "Four" },
        { version: "0.3.0", text: "<b>Three</b>" },
      ];
      for (const node of ["a", "b", "c"])
        expect((await status(node)).release).toMatchObject({
          version: "0.4.0",
          outdatedNodes: ["a", "b", "c"],
          changes,
        });
      expect(events()).toEqual(["upgrades.update.available"]);
    });

    it.each(["a", "b", "c"])("stays with %s if only that node reaches the address", async (node) => {
      const { mesh, site, status } = await startEnabled();
      for (const other of ["a", "b", "c"]) if (other !== node) site.offline.add(other);
      await mesh.clock.advance(HOUR_MS);
      expect(await status()).toMatchObject({ checkedBy: node, problem: null });
      site.requests.length = 0;
      await mesh.clock.advance(DAY_MS);
      expect(site.requests).toEqual([`${node} update.json`]);
    });

    it("moves to another node when its node is down", async () => {
      const { check, mesh, site, status } = await startEnabled();
      await check();
      mesh.powerOff("a");
      site.directory = folders.four;
      await mesh.clock.advance(DAY_MS + HOUR_MS);
      expect((await status()).release?.version).toBe("0.4.0");
    });

    it("moves to another node when its node's disk is full", async () => {
      const { check, mesh, site, status } = await startEnabled();
      await check();
      mesh.node("a").replica.writeError = new MeshError("RESOURCE_EXHAUSTED", "The disk is full");
      site.directory = folders.four;
      await mesh.clock.advance(DAY_MS + HOUR_MS);
      expect((await status("b")).release?.version).toBe("0.4.0");
    });

    it("is not repeated after a restart", async () => {
      const { check, mesh, site } = await startEnabled();
      await check();
      await mesh.restart("a");
      await mesh.clock.advance(HOUR_MS);
      expect(site.requests).toHaveLength(1);
      await mesh.clock.advance(DAY_MS);
      expect(site.requests).toEqual(["a update.json", "a update.json"]);
    });

    it("goes on after the clocks were set back by a year", async () => {
      const { check, mesh, site, status } = await startEnabled();
      await check();
      mesh.setTime(START_MS - 365 * DAY_MS);
      site.directory = folders.four;
      await mesh.clock.advance(HOUR_MS);
      expect(await status()).toMatchObject({ release: { version: "0.4.0" }, problem: null });
    });

    it("backs off while the mesh is offline, warns once after a week, and recovers", async () => {
      const { events, mesh, site, status } = await startEnabled();
      for (const node of ["a", "b", "c"]) site.offline.add(node);
      await mesh.clock.advance(6 * DAY_MS);
      expect(events()).toEqual([]);
      await mesh.clock.advance(4 * DAY_MS);
      expect(events()).toEqual(["upgrades.update.check-failed"]);
      expect((await status()).warning).toBe("No check for updates has succeeded for 10 days");
      expect(site.requests.length).toBeLessThan(3 * 16);
      site.offline.clear();
      await mesh.clock.advance(DAY_MS + HOUR_MS);
      expect(await status()).toMatchObject({ release: { version: "0.3.0" }, problem: null, warning: null });
    });
  });

  describe("the list of problems", () => {
    const AVAILABLE = "Pi-Controller 0.3.0 is available";

    it("has a new release until all nodes run it", async () => {
      const { check, installed, problems } = await startEnabled();
      await check();
      expect(await problems()).toEqual([AVAILABLE]);
      for (const node of ["a", "b", "c"]) installed.set(node, "0.3.0");
      expect(await problems()).toEqual([]);
    });

    it("has a refused release until a check succeeds", async () => {
      const { check, mesh, problems, site } = await startEnabled();
      site.replaced.set("update.json", descriptionIn(folders.three).replaceAll("0.3.0", "0.9.0"));
      await check();
      expect(await problems()).toEqual(["A release of Pi-Controller was refused"]);
      site.replaced.clear();
      await mesh.clock.advance(HOUR_MS);
      await check();
      expect(await problems()).toEqual([AVAILABLE]);
    });

    it("has failed checks only after a week", async () => {
      const { check, mesh, problems, site } = await startEnabled();
      for (const node of ["a", "b", "c"]) site.offline.add(node);
      await check();
      expect(await problems()).toEqual([]);
      mesh.setTime(START_MS + 8 * DAY_MS);
      expect(await problems()).toEqual(["You may be missing updates"]);
    });
  });

  describe("a check on request", () => {
    it("tries another node when the address does not respond to this one", async () => {
      const { check, site } = await startEnabled();
      site.stalled.add("a");
      expect(await check()).toMatchObject({ release: { version: "0.3.0" }, problem: null });
    });

    it("reports a captive portal's page without raising an alarm", async () => {
      const { check, events, site } = await startEnabled();
      site.replaced.set("update.json", "<html>Log in to the hotel's network</html>");
      expect(await check()).toMatchObject({
        release: null,
        problem: expect.stringContaining("asks for a login"),
      });
      expect(events()).toEqual([]);
    });

    it("refuses a changed description, with one event", async () => {
      const { check, events, site } = await startEnabled();
      site.replaced.set("update.json", descriptionIn(folders.three).replaceAll("0.3.0", "0.9.0"));
      expect(await check()).toMatchObject({
        release: null,
        problem: expect.stringContaining("is not signed"),
      });
      expect(events()).toEqual(["upgrades.update.check-failed"]);
    });

    it("refuses another key until a user chooses it", async () => {
      const { check, enable } = await startEnabled({ directory: folders.byOtherKey });
      expect(await check()).toMatchObject({
        release: null,
        problem: expect.stringContaining(key.fingerprint),
      });
      await enable({ releaseKey: otherKey.publicKey });
      expect(await check()).toMatchObject({ release: { version: "0.4.0" }, problem: null });
    });

    it("refuses an earlier release than one that it has seen", async () => {
      const { check, site } = await startEnabled({ directory: folders.four });
      await check();
      site.directory = folders.three;
      const problem = expect.stringContaining("older than the 0.4.0");
      expect(await check()).toMatchObject({ release: { version: "0.4.0" }, problem });
    });

    it("accepts a newer release after one that was built with a clock in the future", async () => {
      const { check, site } = await startEnabled({
        directory: await publish("0.3.0", key, START_MS + 900 * DAY_MS),
      });
      await check();
      site.directory = folders.four;
      expect(await check()).toMatchObject({ release: { version: "0.4.0" }, problem: null });
    });

    it("warns of an address whose release has not changed for half a year", async () => {
      const { check, mesh } = await startEnabled();
      mesh.setTime(START_MS + 200 * DAY_MS);
      expect((await check()).warning).toContain("202 days old");
    });

    it("ignores a release that a member has made up", async () => {
      const { check, mesh, status } = await startEnabled();
      await check();
      const forged = releasesCollection.schema.parse({
        ...(JSON.parse(descriptionIn(folders.byOtherKey)) as object),
        setting: 1,
      });
      await mesh.node("c").documents.own.collection(releasesCollection).put("own", forged);
      expect((await status()).release?.version).toBe("0.3.0");
    });
  });

  describe("the upgrade", () => {
    const downloads = (requests: readonly string[]) =>
      requests.filter((request) => request.endsWith(".deb")).toSorted();

    it("downloads each needed architecture once, on a node that reaches the address", async () => {
      const { check, endOf, installed, mesh, site, status } = await startEnabled({
        architectures: { c: "amd64" },
      });
      await check();
      site.offline.add("a").add("c");
      expect(await endOf(await mesh.call(startUpdate, { password }))).toMatchObject({ state: "done" });
      expect(downloads(site.requests)).toEqual(["b amd64.deb", "b arm64.deb"]);
      expect([...installed.values()]).toEqual(["0.3.0", "0.3.0", "0.3.0"]);
      expect((await status()).release).toMatchObject({ outdatedNodes: [], changes: [] });
    });

    it("is planned without a request, and only for the architectures in the mesh", async () => {
      const { check, mesh, site } = await startEnabled();
      await check();
      const { steps } = await mesh.call(planUpdate, {});
      expect(steps.map(({ id }) => id).slice(0, 2)).toEqual(["download.arm64", "fetch.1"]);
      expect(site.requests).toHaveLength(1);
    });

    it("reaches a node that was down, without the internet", async () => {
      const { check, endOf, installed, mesh, site } = await startEnabled();
      await check();
      mesh.powerOff("c");
      await endOf(await mesh.call(startUpdate, { password }));
      site.offline.add("a").add("b").add("c");
      await mesh.start("c");
      expect(await endOf(await mesh.call(startUpdate, { password }))).toMatchObject({ state: "done" });
      expect(installed.get("c")).toBe("0.3.0");
    });

    it.each([
      ["changed", "0.3.0 arm64.DEB"],
      ["truncated", "0.3.0"],
      ["longer", "0.3.0 arm64.deb and more"],
    ])("neither installs nor lists a %s package", async (_, content) => {
      const { check, endOf, installed, mesh, packages, site } = await startEnabled();
      await check();
      site.replaced.set("arm64.deb", content);
      const problem = {
        message: expect.stringContaining("not the file that the release's signature covers"),
      };
      expect(await endOf(await mesh.call(startUpdate, { password }))).toMatchObject({
        state: "failed",
        problem,
      });
      expect([...installed, ...packages()]).toEqual([]);
    });

    it("is refused if the release was replaced after the user has read about it", async () => {
      const { check, mesh, site } = await startEnabled();
      await check();
      site.directory = folders.four;
      await expect(mesh.call(startUpdate, { password })).rejects.toThrow(
        "The latest release is 0.4.0, not 0.3.0",
      );
    });

    it("never installs an older version", async () => {
      const { check, installed, mesh } = await startEnabled();
      for (const node of ["a", "b", "c"]) installed.set(node, "0.4.0");
      expect((await check()).release?.outdatedNodes).toEqual([]);
      await expect(mesh.call(startUpdate, { password })).rejects.toThrow("No node can be upgraded to 0.3.0");
    });

    it("does not replace another package of the same version", async () => {
      const { check, enable, endOf, mesh, site } = await startEnabled({ directory: folders.four });
      await check();
      mesh.powerOff("c");
      await endOf(await mesh.call(startUpdate, { password }));
      await mesh.start("c");
      site.directory = cleanup.temporaryDirectory();
      writeFileSync(join(site.directory, "rebuilt.deb"), "rebuilt");
      const packages = [{ architecture: "arm64", name: "rebuilt.deb" }];
      await writeSignedDescription(site.directory, { version: "0.4.0", key, packages });
      await enable();
      await check();
      await expect(mesh.call(startUpdate, { password })).rejects.toThrow(
        "has a different package of 0.4.0 for arm64",
      );
    });
  });
});
