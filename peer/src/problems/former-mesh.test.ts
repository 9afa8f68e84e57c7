import { restorationCollection } from "@pi-controller/backups";
import { manifests } from "@pi-controller/catalog/manifests";
import { TestMesh } from "@pi-controller/feature/testing";
import { pageAnnouncer } from "@pi-controller/mesh";
import { TopicNetwork } from "@pi-controller/mesh/simulated";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { formerMeshWatch } from "./former-mesh.ts";

const OLD = "old-node";
const { signal } = new AbortController();

/** A mesh that was restored from one with the node `OLD`. */
async function setUp(more: { readonly rekeyingNode?: string } = {}) {
  const restored = new TestMesh({ manifests: [manifests.backups], features: () => ({}) });
  await restored.add("a");
  const { mesh } = restored.peer("a").contextOf(manifests.backups).documents;
  const restoration = { meshName: "Home", madeAt: new Date(0).toISOString(), nodes: [OLD], ...more };
  await mesh.collection(restorationCollection).put("mesh", restoration);
  const clock = new VirtualClock();
  const network = new TopicNetwork(clock);
  const watch = formerMeshWatch({ clock, mdns: network.machine("10.0.0.2"), mesh });
  async function boot(self: string) {
    const mdns = network.machine("10.0.0.3");
    const page = () => ({ nodeName: "pi-a", meshName: "Home", urls: ["https://10.0.0.3:8443"] });
    const announcer = pageAnnouncer({ mdns, network: { observe: () => () => {} } }, { self, page });
    await announcer.start(signal);
    await clock.advance(5_000);
    return { stop: () => announcer.stop(), losePower: () => mdns.cut() };
  }
  return { boot, clock, watch };
}

it("reports an old card that boots after the restore, with its address", async () => {
  const { boot, clock, watch } = await setUp();
  await watch.start(signal);
  await clock.advance(HOUR_MS);
  await boot(OLD);
  expect(watch.problems()).toMatchObject([
    { title: expect.stringContaining("old pi-a"), text: expect.stringContaining("at 10.0.0.3.") },
  ]);
});

it("keeps reporting an old card that was running before the restore", async () => {
  const { boot, clock, watch } = await setUp();
  await boot(OLD);
  await watch.start(signal);
  for (let minute = 0; minute < 30; minute++) {
    await clock.advance(MINUTE_MS);
    expect(watch.problems()).toHaveLength(1);
  }
});

it.each([
  ["shuts down", "stop", 1_000],
  ["loses power", "losePower", 3 * MINUTE_MS],
] as const)("ends the problem when the old Pi %s", async (_, end, withinMs) => {
  const { boot, clock, watch } = await setUp();
  await watch.start(signal);
  const old = await boot(OLD);
  expect(watch.problems()).toHaveLength(1);
  await old[end]();
  await clock.advance(withinMs);
  expect(watch.problems()).toEqual([]);
});

it("ignores another node that has the old names", async () => {
  const { boot, watch } = await setUp();
  await watch.start(signal);
  await boot("successor");
  expect(watch.problems()).toEqual([]);
});

it("ignores the old nodes while they move to new keys", async () => {
  const { boot, watch } = await setUp({ rekeyingNode: "a" });
  await watch.start(signal);
  await boot(OLD);
  expect(watch.problems()).toEqual([]);
});
