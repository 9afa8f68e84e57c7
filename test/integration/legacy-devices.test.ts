// Devices and rules keep running while only a part of the mesh is upgraded.
// Features: devices, rules
import { meshMethods } from "@pi-controller/client/procedures";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { startReleasedMesh, upgradePeer } from "../compatibility/mixed-peers.ts";
import { legacyRelease, unguardedRelease } from "../compatibility/releases.ts";
import { nodeOf } from "../support/acts.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { waitFor } from "../support/wait.ts";

const at = (peer: PeerProcess) => meshMethods(clientOf(peer));

describe.skipIf(skipWithout(capabilities.history)).each([legacyRelease, unguardedRelease])(
  "a node of $commit with devices and rules",
  (release) => {
    const cleanup = new Cleanup();
    let upgraded: PeerProcess;
    let old: PeerProcess;

    /** Adds a switch on one node, and on the other an output with a rule of the same name that turns it on with the switch. */
    async function addFollower(
      name: string,
      { from, to }: { from: PeerProcess; to: PeerProcess },
    ): Promise<void> {
      const device = `${name}-switch`;
      await at(from).devices.create({ node: await nodeOf(from), name: device, kind: "switch", gpio: 17 });
      await at(to).devices.create({ node: await nodeOf(to), name, kind: "switch", gpio: 22 });
      await waitFor(`${to.name} knows ${device}`, () => at(to).devices.get({ name: device }));
      await at(to).rules.create({
        name,
        when: { type: "change", device, to: "on" },
        actions: [{ type: "set", device: name, value: "on" }],
      });
    }

    beforeAll(async () => {
      [upgraded, old] = await startReleasedMesh(cleanup, release, 2);
      await addFollower("fan", { from: upgraded, to: old });
      await addFollower("lamp", { from: old, to: upgraded });
      upgraded = await upgradePeer(cleanup, upgraded, [old]);
    });
    afterAll(() => cleanup.run());

    it.each([
      ["runs its rule on a device of an upgraded node", "fan"],
      ["feeds a rule of an upgraded node", "lamp"],
    ])("%s", async (_title, name) => {
      await expect
        .poll(async () => (await at(upgraded).devices.get({ name })).state.values)
        .toMatchObject({ on: 0 });
      // The rule misses changes until its node watches the switch again.
      await waitFor(
        `the ${name} turns on`,
        async () => {
          const { devices } = at(upgraded);
          for (const value of ["off", "on"] as const) await devices.set({ name: `${name}-switch`, value });
          return (await devices.get({ name })).state.values["on"] === 1;
        },
        { everyMs: 1_000 },
      );
    });

    it("still lists devices when an upgraded node has newer kinds", async () => {
      await at(upgraded).devices.create({ node: await nodeOf(upgraded), name: "tank", kind: "number" });
      expect((await at(old).devices.list({})).items.map(({ name }) => name)).toContain("lamp");
    });

    it("lets an upgraded node disable its rule", async () => {
      await at(upgraded).rules.disable({ name: "fan" });
      await expect.poll(() => at(old).rules.get({ name: "fan" })).toMatchObject({ status: "disabled" });
    });

    it("lets an upgraded node delete its rule and device", async () => {
      await at(upgraded).rules.delete({ name: "fan" });
      await at(upgraded).devices.delete({ name: "fan" });
      await expect(at(old).devices.get({ name: "fan" })).rejects.toMatchObject({ code: "NOT_FOUND" });
    });
  },
);
