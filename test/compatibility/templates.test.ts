// A node template in a mesh with a node of the latest release, which has none.
// Features: devices, rules, templates
import { meshMethods } from "@pi-controller/client/procedures";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { startMixedPair, upgradePeer } from "./mixed-peers.ts";
import { latestRelease } from "./releases.ts";

const at = (peer: PeerProcess) => meshMethods(clientOf(peer));
const labels = { room: "lab" };

describe.skipIf(skipWithout(capabilities.history))(`a template beside ${latestRelease.commit}`, () => {
  const cleanup = new Cleanup();
  let upgraded: PeerProcess;
  let old: PeerProcess;
  const nodes = async () => (await at(upgraded).nodeTemplates.get({ name: "bench" })).nodes;
  const devicesAt = async (peer: PeerProcess) =>
    (await at(peer).devices.list({})).items.map(({ name }) => name).toSorted();

  beforeAll(async () => {
    [upgraded, old] = await startMixedPair(cleanup, latestRelease);
    await at(old).devices.create({ node: await nodeOf(old), name: "fan", kind: "switch", gpio: 22 });
    await at(old).devices.set({ name: "fan", value: "on" });
    for (const peer of [upgraded, old]) await at(upgraded).nodes.update({ id: await nodeOf(peer), labels });
    await at(upgraded).nodeTemplates.set({
      name: "bench",
      labels,
      devices: [{ name: "led", kind: "switch", gpio: 17 }],
      rules: [{ name: "blink", kind: "sequence", actions: [{ type: "set", device: "led", value: "on" }] }],
    });
  });
  afterAll(() => cleanup.run());

  it("shows the older node as one to upgrade", async () => {
    await expect.poll(nodes).toMatchObject([
      { name: "pi-a", state: "applied" },
      { name: "pi-b", state: "failed", problem: expect.stringContaining("upgrade it first") },
    ]);
  });

  it("leaves the older node's devices alone, and lets it operate the other node's instances", async () => {
    await expect.poll(() => devicesAt(old)).toEqual(["fan", "pi-a-blink", "pi-a-led"]);
    expect((await at(old).devices.get({ name: "fan" })).state.values).toMatchObject({ on: 1 });
    await at(old).devices.set({ name: "pi-a-blink", value: "on" });
    await expect
      .poll(async () => (await at(old).devices.get({ name: "pi-a-led" })).state.values["on"])
      .toBe(1);
    expect((await at(old).rules.list({})).items).toMatchObject([{ name: "pi-a-blink" }]);
  });

  it("reaches that node once it is upgraded", async () => {
    old = await upgradePeer(cleanup, old, [upgraded]);
    await expect.poll(nodes).toMatchObject([{ state: "applied" }, { state: "applied" }]);
  });
});
