// New release keys beside the last release that knows only one key.
// Features: upgrades
import { mkdirSync } from "node:fs";
import { basename } from "node:path";
import { writePeerPackage } from "@pi-controller/hosts/testing";
import { getOperation } from "@pi-controller/operations/contract";
import { checkUpdates, enableUpdates, startUpdate } from "@pi-controller/upgrades/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { type CertifiedKey, certify, newKey, writeSignedDescription } from "../support/publisher.ts";
import { type ReleaseServer, releaseKey, releaseServer } from "../support/release-folder.ts";
import { PATIENCE_MS } from "../support/wait.ts";
import { startMixedPair, upgradePeer } from "./mixed-peers.ts";

const RELEASE_WITH_ONE_KEY = { commit: "746ced91" };
const PATIENT = { timeoutMs: PATIENCE_MS };
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.history) || skipWithout(capabilities.repositories))(
  `a node of ${RELEASE_WITH_ONE_KEY.commit}, after the release key and the root were replaced`,
  () => {
    let server: ReleaseServer;
    let first: CertifiedKey;
    let latest: CertifiedKey;
    let peer: PeerProcess;
    /** Always runs today's code. */
    let other: PeerProcess;

    const check = (at: PeerProcess) => clientOf(at).call(checkUpdates, {}, PATIENT);

    function publish(
      version: string,
      key: CertifiedKey,
      ...formerKeys: readonly CertifiedKey[]
    ): Promise<void> {
      const name = basename(writePeerPackage(server.directory, { version, processor: process.arch }).path);
      const packages = [{ architecture: ownArchitecture(), name }];
      return writeSignedDescription(server.directory, { version, key, formerKeys, packages });
    }

    beforeAll(async () => {
      [server, first, [other, peer]] = await Promise.all([
        releaseServer(cleanup),
        releaseKey(cleanup),
        startMixedPair(cleanup, RELEASE_WITH_ONE_KEY),
      ]);
      const second = await certify(await newKey(cleanup), first.root, first);
      latest = await certify(second, await newKey(cleanup), second);
      mkdirSync(server.directory);
      const setting = {
        address: server.address,
        releaseKey: first.publicKey,
        password: peer.access.password,
      };
      await clientOf(peer).call(enableUpdates, setting, PATIENT);
    });

    it("upgrades its mesh to a release that its key has also signed", async () => {
      await publish("9.1.0", latest, first);
      expect(await check(peer)).toMatchObject({ keyFingerprint: first.fingerprint, problem: null });
      const client = clientOf(peer);
      const { id } = await client.call(startUpdate, { password: peer.access.password }, PATIENT);
      await expect.poll(async () => (await client.call(getOperation, { id })).state).toBe("done");
    });

    it("cannot make a newer node accept the replaced key", async () => {
      expect((await check(other)).rootFingerprint).toBe(latest.root.fingerprint);
      await publish("9.2.0", first);
      expect(await check(other)).toMatchObject({
        release: { version: "9.1.0" },
        problem: expect.stringContaining("has replaced"),
      });
    });

    it("refuses the replaced key once it runs today's code, with its old setting", async () => {
      peer = await upgradePeer(cleanup, peer, [other]);
      expect(await check(peer)).toMatchObject({
        keyFingerprint: latest.fingerprint,
        problem: expect.stringContaining("has replaced"),
      });
    });
  },
);
