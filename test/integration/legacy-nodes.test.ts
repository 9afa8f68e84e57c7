// What the manual promises for nodes that are more than one release behind. test/e2e/oldest-upgrade.test.ts has their upgrade.
// Features: pins, upgrades, problems
import { createDevice } from "@pi-controller/devices/contract";
import type { GpioView } from "@pi-controller/pins/contract";
import { isUpgradeNeeded, type NewApiToken } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { startReleasedMesh, upgradePeer } from "../compatibility/mixed-peers.ts";
import { latestRelease, releases } from "../compatibility/releases.ts";
import { bearerOf, nodeOf, revoke, statusWith } from "../support/acts.ts";
import { allSee, Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, drive, levelOf, reserveOutput } from "../support/pins.ts";

const olderReleases = releases.filter((release) => release !== latestRelease);

describe.skipIf(skipWithout(capabilities.history)).each(olderReleases)(
  "a node of $commit beside an upgraded one",
  (release) => {
    const cleanup = new Cleanup();
    let upgraded: PeerProcess;
    let old: PeerProcess;
    let third: PeerProcess;
    let node: string;
    let output: GpioView;

    const problems = async () => JSON.stringify((await upgraded.request("/api/v2/problems")).body);

    beforeAll(async () => {
      [upgraded, old, third] = await startReleasedMesh(cleanup, release, 3);
      node = await nodeOf(old);
      output = await reserveOutput(clientOf(old), node, "GPIO17", { ttlMs: null });
      await drive(clientOf(old), output, "high");
      upgraded = await upgradePeer(cleanup, upgraded, [old, third]);
    });
    afterAll(() => cleanup.run());

    it("stays a member", () => allSee([upgraded, old], ["pi-a", "pi-b", "pi-c"], "alive"));

    it("keeps driving its output", async () => {
      await expect.poll(() => levelOf(clientOf(upgraded), output)).toBe("high");
    });

    it("is listed as too old for some features", async () => {
      await expect.poll(problems).toContain("pi-b, pi-c is too old for some features");
    });

    it("is named in the error for a request that its release lacks", async () => {
      const request = clientOf(upgraded).call(createDevice, {
        node,
        name: "heater",
        kind: "switch",
        gpio: 22,
        maxOnSeconds: 60,
        afterMaxOn: "trip",
      });
      await expect(request).rejects.toThrow(/^pi-b runs an older version.*: upgrade it first$/);
      await expect(request).rejects.toSatisfy(isUpgradeNeeded);
    });

    it.each(["node", "mesh"])("obeys an emergency stop of the %s until it is cleared", async (scope) => {
      const client = clientOf(upgraded);
      const target = scope === "node" ? node : null;
      await client.gpio.stop(target);
      await expect.poll(() => levelOf(clientOf(old), output)).not.toBe("high");
      await expect(drive(clientOf(old), output, "high")).rejects.toMatchObject({
        code: "FAILED_PRECONDITION",
      });
      await client.gpio.clear(target);
      await expect.poll(async () => levelOf(client, await drive(client, output, "high"))).toBe("high");
    });

    it("refuses a revoked API token", async () => {
      const { password } = upgraded.access;
      const created = await upgraded.send("POST", "/api/v2/api-tokens", {
        name: "script",
        expiresInDays: 1,
        password,
      });
      const { id, token } = created.body as NewApiToken;
      await expect.poll(() => statusWith(old, bearerOf(token))).toBe(200);
      await upgraded.send("POST", `/api/v2/api-tokens/${id}/revoke`, { password });
      await expect.poll(() => statusWith(old, bearerOf(token))).toBe(401);
    });

    it("disconnects from a revoked node", async () => {
      await revoke(upgraded, await nodeOf(third));
      await expect.poll(async () => (await old.mesh()).connections).toHaveLength(1);
      await expect.poll(() => old.stateOf("pi-c")).toBeUndefined();
    });

    it("is no longer listed as too old once it is upgraded", async () => {
      old = await upgradePeer(cleanup, old, [upgraded]);
      await expect.poll(problems).not.toMatch(/too old|missing from this list/);
    });
  },
);
