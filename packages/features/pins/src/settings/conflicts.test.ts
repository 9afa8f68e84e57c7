import { createHmac } from "node:crypto";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { implement } from "@pi-controller/procedures";
import { describe, expect, it, vi } from "vitest";
import { getPinPolicy, getPinQuota, removePinQuota, setPinPolicy, setPinQuota } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import { limitSettings } from "../mesh/limit-settings.ts";
import { AgreedSettings } from "./agreed-settings.ts";
import { settingDigest, settingsCollection, stopKey } from "./setting.ts";

const GARDEN = { namespace: "garden" };
const STOP = { id: "fire", cause: "user", by: "ada", reason: "", since: "2026-01-01T00:00:00.000Z" } as const;

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const { documents, membership, nodes } = context;
      const { self } = nodes;
      const settings = new AgreedSettings(
        {
          ...context,
          mesh: documents.mesh,
          own: documents.own,
          seal: { mac: (text) => createHmac("sha256", self).update(text).digest("base64") },
          signer: simulatedSigner(self),
          isMember: () => true,
          otherDocuments: () => nodes.all().flatMap((node) => (node === self ? [] : [documents.node(node)])),
        },
        { self },
      );
      const limits = limitSettings({ documents, nodes: membership, settings });
      const procedures = [
        implement(getPinQuota, ({ namespace }, call) => limits.quota(namespace, call)),
        implement(setPinQuota, (quota, call) => limits.setQuota(quota, call)),
        implement(removePinQuota, ({ namespace }, call) => limits.removeQuota(namespace, call)),
        implement(getPinPolicy, (_, call) => limits.policy(call)),
        implement(setPinPolicy, (policy, call) => limits.setPolicy(policy, call)),
      ];
      return { pins: { settings, procedures, services: [settings] } };
    },
  });
  await mesh.add("a", "b", "c");
  const settingsAt = (at: string) => mesh.peer(at).features.pins.settings;
  return {
    mesh,
    settingsAt,
    conflicts: (at: string) => settingsAt(at).records.conflicts(),
    setPins: async (at: string, pins: number, ifMatch?: string[]) => {
      await mesh.call(setPinQuota, { ...GARDEN, pins }, { at, context: { ifMatch } });
      await mesh.clock.advance(1_000);
    },
    heal: async () => {
      mesh.heal();
      await mesh.clock.advance(1_000);
    },
  };
}

describeResourceContract("a pin quota", async () => {
  const { conflicts, mesh, setPins, settingsAt } = await start();
  return {
    mesh,
    conflicts,
    save: (at, variant) =>
      variant === undefined ? mesh.call(removePinQuota, GARDEN, { at }) : setPins(at, variant),
    read: async (at) => settingsAt(at).quotaOf(GARDEN.namespace)?.pins as Variant,
  };
});

describeResourceContract("the pin policy", async () => {
  const { conflicts, mesh, settingsAt } = await start();
  return {
    mesh,
    conflicts,
    save: (at, variant) => mesh.call(setPinPolicy, { boardMilliwatts: variant ?? null }, { at }),
    read: async (at) => (settingsAt(at).policy().boardMilliwatts ?? undefined) as Variant,
  };
});

describe("after a split", () => {
  it("a policy that adds a stop wins over a later edit", async () => {
    const { heal, mesh, settingsAt } = await start();
    mesh.partition(["b"]);
    await mesh.call(setPinPolicy, { onOverTemperature: "stop" }, { at: "a" });
    await mesh.clock.advance(1_000);
    await mesh.call(setPinPolicy, { clear: "with-the-alarm" }, { at: "b" });
    await heal();
    expect(settingsAt("b").policy().onOverTemperature).toBe("stop");
  });

  it("a lowered quota wins over one that was raised later", async () => {
    const { heal, mesh, setPins, settingsAt } = await start();
    await setPins("a", 5);
    mesh.partition(["b"]);
    await setPins("a", 2);
    await setPins("b", 9);
    await heal();
    expect(settingsAt("b").quotaOf("garden")?.pins).toBe(2);
  });

  it("a lost quota that somebody repeats by hand is not listed after the next edit", async () => {
    const { conflicts, heal, mesh, setPins } = await start();
    mesh.partition(["b"]);
    await setPins("a", 2);
    await setPins("b", 3);
    await heal();
    for (const pins of [2, 4]) await setPins("a", pins);
    expect(await conflicts("c")).toEqual([]);
  });

  it("an emergency stop does not wait until a lost edit is listed", async () => {
    const { heal, mesh, setPins, settingsAt } = await start();
    mesh.partition(["b"]);
    await setPins("b", 2);
    await setPins("a", 3);
    const add = vi.spyOn(settingsAt("b").records.lost, "add").mockReturnValue(new Promise(() => {}));
    await heal();
    await mesh.run(settingsAt("a").putStop(STOP));
    await mesh.clock.advance(1);
    expect([add.mock.calls.length, settingsAt("b").stops()]).toEqual([1, [STOP]]);
  });
});

it("a cleared emergency stop is no conflict, even if a member lists it as lost", async () => {
  const { conflicts, mesh, settingsAt } = await start();
  const key = stopKey(STOP.id);
  await mesh.run(settingsAt("a").putStop(STOP, mesh.caller()));
  const record =
    mesh.node("a").documents.mesh.collection(settingsCollection).get(key) ?? expect.unreachable();
  await mesh.run(settingsAt("a").clearStops(mesh.caller()));
  await settingsAt("b").records.lost.add({ id: settingDigest(record), key, version: record.version, record });
  expect(await conflicts("a")).toEqual([]);
});

describe("a revision allows one save of", () => {
  it("a quota", async () => {
    const { mesh, setPins } = await start();
    await setPins("a", 1);
    const ifMatch: string[] = [];
    await mesh.call(getPinQuota, GARDEN, {
      context: { tell: ({ revision = "" }) => ifMatch.push(revision) },
    });
    await setPins("a", 2, ifMatch);
    await expect(setPins("b", 3, ifMatch)).rejects.toThrow(
      "The quota of garden has changed since you read it",
    );
  });

  it("the policy", async () => {
    const { mesh } = await start();
    const ifMatch: string[] = [];
    await mesh.call(getPinPolicy, {}, { context: { tell: ({ revision = "" }) => ifMatch.push(revision) } });
    const save = () => mesh.call(setPinPolicy, { onUnderVoltage: "stop" }, { context: { ifMatch } });
    await save();
    await expect(save()).rejects.toThrow("The safety policy has changed since you read it");
  });
});
