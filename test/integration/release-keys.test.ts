// Features: upgrades
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { HOUR_MS, MeshError } from "@pi-controller/schema";
import { checkUpdates, disableUpdates, planUpdate, startUpdate } from "@pi-controller/upgrades";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { checksCollection } from "../../packages/features/upgrades/src/updates/check-records.ts";
import { extendChain, type SignedKeyList } from "../../packages/features/upgrades/src/updates/key-chain.ts";
import { readReleaseKey } from "../../packages/features/upgrades/src/updates/openpgp.ts";
import { keyListsCollection } from "../../packages/features/upgrades/src/updates/publisher-keys.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import {
  type CertifiedKey,
  certify,
  newKey,
  originOf,
  writeSignedDescription,
} from "../support/publisher.ts";
import { startUpdateMesh } from "../support/update-mesh.ts";

const YEAR_MS = 365 * 24 * HOUR_MS;
const ADDRESS = "https://releases.invalid/pi";
const REPLACED = "which its publisher has replaced";
const password = TEST_PASSWORD;
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

async function publish(version: string, key: CertifiedKey, publishedAtMs = Date.now()): Promise<string> {
  const directory = cleanup.temporaryDirectory();
  writeFileSync(join(directory, "arm64.deb"), `${version} ${key.fingerprint}`);
  const packages = [{ architecture: "arm64", name: "arm64.deb" }];
  await writeSignedDescription(directory, { version, key, packages, changelog: "", publishedAtMs });
  return directory;
}

const listsOf = ({ chain }: CertifiedKey): SignedKeyList[] => chain.map(({ signed }) => signed);

describe.skipIf(skipWithout(capabilities.repositories))("a publisher's keys", () => {
  let first: CertifiedKey;
  let second: CertifiedKey;
  /** Comes with a new root. */
  let third: CertifiedKey;
  /** A longer chain that someone has started with the first release key and a root of their own. */
  let rival: CertifiedKey;
  const folders = { second: "", third: "", byFirstKey: "" };

  beforeAll(async () => {
    const key = () => newKey(cleanup);
    first = await certify(await key(), await key());
    second = await certify(await key(), first.root, first);
    third = await certify(await key(), await key(), second);
    const start = await certify(first, await key());
    rival = await certify(await key(), start.root, start);
    folders.second = await publish("0.3.0", second);
    folders.third = await publish("0.4.0", third);
    folders.byFirstKey = await publish("9.0.0", first);
  });

  /** @param installed the key of the nodes' package; null if that is no release */
  async function start(installed: CertifiedKey | null = first, releaseKey?: string) {
    const origin = installed === null ? undefined : originOf(ADDRESS, installed);
    const world = await startUpdateMesh({ directory: folders.third, origin });
    await world.enable(releaseKey === undefined ? {} : { address: ADDRESS, releaseKey });
    const check = (directory: string, at?: string) => {
      world.site.directory = directory;
      return world.mesh.call(checkUpdates, {}, { at });
    };
    const upgrade = async () => (await world.endOf(await world.mesh.call(startUpdate, { password }))).state;
    return { ...world, check, upgrade };
  }

  describe("a mesh", () => {
    it("follows a new release key, and then a new root, without a user", async () => {
      const { events, mesh, site, status } = await start();
      for (const [directory, key, version] of [
        [folders.second, second, "0.3.0"],
        [folders.third, third, "0.4.0"],
      ] as const) {
        site.directory = directory;
        await mesh.clock.advance(25 * HOUR_MS);
        const keys = { keyFingerprint: key.fingerprint, rootFingerprint: key.root.fingerprint };
        for (const node of ["a", "b", "c"])
          expect(await status(node)).toMatchObject({ ...keys, release: { version } });
      }
      expect(events()).not.toContain("upgrades.update.check-failed");
    });

    it("downloads the key lists only when they have changed", async () => {
      const { check, site } = await start();
      await check(folders.second);
      await check(folders.second, "b");
      expect(site.requests).toEqual(["a update.json", "a keys.json", "b update.json"]);
    });

    it.each([-30, 10])(
      "upgrades across all missed keys with a clock that is off by %i years",
      async (years) => {
        const { check, mesh, upgrade } = await start();
        mesh.setTime(Date.now() + years * YEAR_MS);
        await check(folders.third);
        expect(await upgrade()).toBe("done");
      },
    );

    it("passes the keys to a node that was off for years and has no internet", async () => {
      const { check, mesh, site, status } = await start();
      mesh.powerOff("c");
      site.offline.add("c");
      await check(folders.third);
      mesh.setTime(Date.now() + 5 * YEAR_MS);
      await mesh.start("c");
      expect(await status("c")).toMatchObject({
        keyFingerprint: third.fingerprint,
        release: { version: "0.4.0" },
      });
    });

    it("looks for new keys although a node that lacks them has just checked", async () => {
      const { mesh, status } = await start();
      const at = new Date(mesh.clock.now()).toISOString();
      const check = { setting: 1, keyListCount: 0, triedAt: at, succeededAt: at, failure: null };
      await mesh.node("c").documents.own.collection(checksCollection).put("own", check);
      await mesh.clock.advance(HOUR_MS);
      expect((await status()).keyFingerprint).toBe(third.fingerprint);
    });

    it("raises no alarm while a cache serves the earlier key lists", async () => {
      const { check, events, site } = await start();
      site.replaced.set("keys.json", readFileSync(join(folders.second, "keys.json"), "utf8"));
      expect((await check(folders.third)).problem).toContain("outdated keys.json");
      expect(events()).toEqual([]);
    });

    it.each([
      ["first release key", () => first],
      ["first root", () => first.root],
      ["latest root", () => third.root],
    ])("finds the current key if a user has chosen the %s", async (_, chosen) => {
      const { check } = await start(null, chosen().publicKey);
      expect(await check(folders.third)).toMatchObject({ release: { version: "0.4.0" }, problem: null });
    });

    it("refuses its package's publisher if a user has chosen another", async () => {
      const { check } = await start(first, rival.root.publicKey);
      expect((await check(folders.third)).problem).toContain("is not signed with the key");
    });
  });

  describe("a replaced release key", () => {
    it.each(["a", "b"])(
      "is refused on %s after a restart, when the old files are served again",
      async (node) => {
        const { check, mesh } = await start();
        await check(folders.second);
        await mesh.restart(node);
        expect(await check(folders.byFirstKey, node)).toMatchObject({
          release: { version: "0.3.0" },
          problem: expect.stringContaining(REPLACED),
        });
      },
    );

    it("is refused after the node that has downloaded the lists is gone", async () => {
      const { check, mesh } = await start();
      await check(folders.second);
      await mesh.clock.advance(HOUR_MS);
      const records = mesh.node("a").documents.own.collection(keyListsCollection);
      for (const [index, { chain }] of records.all().entries())
        await records.delete(`${chain}/000${index + 1}`);
      expect(records.all()).toEqual([]);
      mesh.powerOff("a");
      await mesh.restart("b");
      expect((await check(folders.byFirstKey, "b")).problem).toContain(REPLACED);
    });

    it("is refused after checks were turned off, and on again with a mirror and that key", async () => {
      const { check, enable, mesh } = await start();
      await check(folders.second);
      await mesh.call(disableUpdates, {});
      await enable({ address: "http://mirror.invalid", releaseKey: first.publicKey });
      expect((await check(folders.byFirstKey)).problem).toContain(REPLACED);
    });

    it("is refused by a newer package, although the setting still has it", async () => {
      const { check } = await start(second, first.publicKey);
      expect((await check(folders.byFirstKey)).problem).toContain(REPLACED);
    });

    it("is refused by a node with a full card, even if another node accepts it", async () => {
      const { check, mesh, site } = await start();
      mesh.node("a").replica.writeError = new MeshError("RESOURCE_EXHAUSTED", "The disk is full");
      site.offline.add("b").add("c");
      await check(folders.second);
      site.offline.clear();
      expect(await check(folders.byFirstKey)).toMatchObject({ release: null, problem: expect.any(String) });
    });

    it("blocks no later release with a high version that it has signed", async () => {
      const { check } = await start();
      expect((await check(folders.byFirstKey, "b")).release?.version).toBe("9.0.0");
      expect(await check(folders.second, "b")).toMatchObject({
        release: { version: "0.3.0" },
        problem: null,
      });
    });

    it("does not get its package installed when the upgrade's own check replaces it", async () => {
      const { check, site, upgrade } = await start();
      const forged = await publish("0.3.0", first);
      await check(forged);
      site.directory = folders.second;
      site.replaced.set("arm64.deb", readFileSync(join(forged, "arm64.deb"), "utf8"));
      expect(await upgrade()).toBe("failed");
    });
  });

  describe("an expired release key", () => {
    it("cannot sign a later release", async () => {
      const { check } = await start();
      expect((await check(await publish("0.3.0", first, Date.now() + 2 * YEAR_MS))).problem).toContain(
        "had expired",
      );
    });

    it("causes a warning in the status and the plan", async () => {
      const { check, mesh } = await start();
      mesh.setTime(Date.now() + 2 * YEAR_MS);
      expect((await check(folders.second)).warning).toContain("The release key expired");
      expect((await mesh.call(planUpdate, {})).remarks.join()).toContain("The release key expired");
    });
  });

  describe("a key list", () => {
    it("is refused if a release key has appointed its root", async () => {
      const { check } = await start();
      expect((await check(await publish("9.0.0", rival))).problem).toContain("is not signed with the key");
    });

    it("is refused if a replaced root has signed it", async () => {
      const { check, mesh } = await start();
      await check(folders.third);
      await mesh.restart("a");
      const fork = await certify(rival, first.root, await certify(rival, first.root, second));
      expect((await check(await publish("9.0.0", fork))).problem).toContain(
        `not signed with the key ${third.fingerprint}`,
      );
    });

    it("is ignored if a member has made it up", async () => {
      const { mesh, status } = await start();
      const records = mesh.node("c").documents.own.collection(keyListsCollection);
      for (const [index, list] of listsOf(rival).entries())
        await records.put(`0/${index}`, { chain: "0", ...list });
      await mesh.restart("a");
      expect((await status("a")).keyFingerprint).toBe(first.fingerprint);
    });

    it.each([
      ["former root", 0],
      ["new root", 1],
      ["new release key", 2],
    ])("needs the signature of the %s", async (_, index) => {
      const lists = listsOf(third).map(({ list, signatures }) => ({
        list,
        signatures: signatures.toSpliced(index, 1),
      }));
      expect(await extendChain(readReleaseKey, second.chain, lists)).toHaveLength(2);
    });

    it("cannot be appended again to bring its key back", async () => {
      expect(await extendChain(readReleaseKey, [], [...listsOf(second), ...listsOf(first)])).toHaveLength(2);
    });

    it.each([null, "text", { list: "null", signatures: [] }, { list: "{", signatures: [1] }])(
      "is ignored if it is %j",
      async (list) => {
        expect(await extendChain(readReleaseKey, [], [list])).toEqual([]);
      },
    );
  });
});
