// The virtual clock does not wait for `import()`.
import "../open-alerting.ts";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { describe, expect, it, vi } from "vitest";
import {
  type ChannelUpdate,
  createChannel,
  deleteChannel,
  getChannel,
  listChannels,
  MAX_CHANNELS,
  testChannel,
  updateChannel,
} from "../contract/index.ts";
import { alertsFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";

const sentTo = vi.hoisted((): string[] => []);
vi.mock("../transports/deliver.ts", () => ({
  networkTransport: () => ({
    probe: async () => {},
    async deliver({ url }: { url: string }) {
      sentTo.push(url);
      return [];
    },
  }),
}));

const PHONE = { name: "phone" };
const urlOf = (topic: number | string) => `https://ntfy.invalid/${topic}`;

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      alerts: alertsFeature(context, {
        devices: { get: () => undefined },
        findings: { current: () => [], observe: () => () => {} },
        pageAddress: () => ({ url: "https://pi.invalid", isConfigured: false }),
        downtimeOf: () => undefined,
        observeEvents: () => () => {},
      }),
    }),
  });
  await mesh.add("a", "b", "c");
  const conflicts = async (at: string) => (await mesh.peer(at).features.alerts.conflicts?.()) ?? [];
  const exists = async (at: string) => (await mesh.call(listChannels, {}, { at })).items.length > 0;
  return {
    mesh,
    conflicts,
    exists,
    save: async (at: string, change: Omit<ChannelUpdate, "name">) => {
      if (await exists(at)) await mesh.call(updateChannel, { ...PHONE, ...change }, { at });
      else await mesh.call(createChannel, { ...PHONE, kind: "ntfy", ...change }, { at });
      await mesh.clock.advance(1_000);
    },
    /** Only a test message shows the destination. */
    destination: async (at: string) => {
      sentTo.length = 0;
      await mesh.call(testChannel, PHONE, { at });
      return sentTo.at(-1);
    },
    heal: async () => {
      mesh.heal();
      await mesh.clock.advance(20_000);
    },
    restore: async (at: string) => {
      const [conflict] = await mesh.run(conflicts(at));
      await mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller({ at }), undefined)));
      await mesh.clock.advance(20_000);
    },
  };
}

describeResourceContract("an alert channel's destination", async () => {
  const { conflicts, destination, exists, mesh, save } = await start();
  return {
    mesh,
    conflicts,
    save: (at, variant) =>
      variant === undefined ? mesh.call(deleteChannel, PHONE, { at }) : save(at, { url: urlOf(variant) }),
    read: async (at) =>
      (await exists(at)) ? (Number((await destination(at))?.at(-1)) as Variant) : undefined,
  };
});

async function split() {
  const world = await start();
  await world.save("a", { url: urlOf("first") });
  world.mesh.partition(["b"]);
  return world;
}

describe("after a split, an alert channel", () => {
  it("keeps a new destination against a later edit of its options", async () => {
    const { destination, heal, save } = await split();
    await save("a", { url: urlOf("second") });
    await save("b", { delaySeconds: 5 });
    await heal();
    expect(await destination("b")).toBe(urlOf("second"));
  });

  it("shows neither destination in its conflict", async () => {
    const { conflicts, heal, mesh, save } = await split();
    for (const at of "ab") await save(at, { url: urlOf(at) });
    await heal();
    const listed = await mesh.run(conflicts("c"));
    expect(listed).toHaveLength(1);
    expect(JSON.stringify(listed)).not.toContain("ntfy.invalid");
  });

  it("gets the display name and all topics of a restored edit", async () => {
    const { heal, mesh, restore, save } = await split();
    await save("a", { displayName: "Mine", topics: ["nodes"] });
    await save("b", { displayName: "Yours", topics: ["nodes", "security"] });
    await heal();
    await restore("c");
    expect(await mesh.call(getChannel, PHONE, { at: "b" })).toMatchObject({
      displayName: "Mine",
      topics: ["nodes"],
    });
  });

  it("that was deleted still has its conflict after a restart", async () => {
    const { conflicts, heal, mesh, save } = await split();
    await mesh.call(deleteChannel, PHONE, { at: "a" });
    await save("b", { paused: true });
    await heal();
    await mesh.restart("c");
    expect(await mesh.run(conflicts("c"))).toHaveLength(1);
  });

  it("is not restored while no running node has the lost destination", async () => {
    const { heal, mesh, restore, save } = await split();
    await save("b", { url: urlOf("lost") });
    await save("a", { url: urlOf("second") });
    await heal();
    mesh.crash("b");
    await expect(restore("c")).rejects.toThrow("No running node has this edit's destination");
  });

  it("is not restored beyond the limit of channels", async () => {
    const { heal, mesh, restore, save } = await split();
    await save("b", { paused: true });
    await mesh.call(deleteChannel, PHONE, { at: "a" });
    for (let count = 0; count < MAX_CHANNELS; count++)
      await mesh.call(createChannel, { name: `c${count}`, kind: "ntfy", url: urlOf(count) }, { at: "a" });
    await heal();
    await expect(restore("c")).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  });
});

it("an alert channel's revision allows one save", async () => {
  const { mesh, save } = await start();
  await save("a", { url: urlOf("first") });
  const ifMatch: string[] = [];
  await mesh.call(getChannel, PHONE, { context: { tell: ({ revision = "" }) => ifMatch.push(revision) } });
  const update = () => mesh.call(updateChannel, { ...PHONE, paused: true }, { context: { ifMatch } });
  await update();
  await expect(update()).rejects.toThrow("The alert channel phone has changed since you read it");
});
