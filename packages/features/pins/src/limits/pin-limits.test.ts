import { hash } from "node:crypto";
import { firstEdit } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { describe, expect, it } from "vitest";
import {
  getPinQuota,
  getPinQuotaHistory,
  listPinQuotas,
  pinPolicy,
  pinQuotas,
  removePinQuota,
  setPinPolicy,
  setPinQuota,
} from "../contract/safety.ts";
import { gpioPolicySchema } from "../contract/schemas/safety.ts";
import { manifest } from "../manifest.ts";
import { type Setting, settingsCollection } from "../settings/setting.ts";
import { PinLimits } from "./pin-limits.ts";

const GARDEN = { namespace: "garden" };

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const limits = new PinLimits(context, () => []);
      return { pins: { ...limits.feature(), limits } };
    },
  });
  await mesh.add("a", "b");
  const settle = () => mesh.clock.advance(1_000);
  return {
    mesh,
    settle,
    limitsAt: (at: string) => mesh.peer(at).features.pins.limits,
    setPins: async (at: string, pins: number) => {
      await mesh.call(setPinQuota, { ...GARDEN, pins }, { at });
      await settle();
    },
    /** Writes a record as 0.4.0 did. Its signature is valid only if it is given. */
    putOld: async (id: string, version: number, value: Setting["value"], signature = "forged") => {
      const records = mesh.node("a").documents.mesh.collection(settingsCollection);
      await records.put(id, { id, version, value, signature, witness: null });
      await settle();
    },
  };
}

describeKind(pinQuotas, async () => {
  const quota = (pins: number) => ({ ...GARDEN, pins });
  return { mesh: (await start()).mesh, specs: [quota(1), quota(2), quota(3)] as const };
});

describeKind(pinPolicy, async () => {
  const policy = (boardMilliwatts: number) => gpioPolicySchema.parse({ boardMilliwatts });
  return { mesh: (await start()).mesh, specs: [policy(1), policy(2), policy(3)] as const };
});

describe("after a split", () => {
  it("a policy that adds a stop wins over a later edit", async () => {
    const { limitsAt, mesh, settle } = await start();
    mesh.partition(["b"]);
    await mesh.call(setPinPolicy, { onOverTemperature: "stop" }, { at: "a" });
    await settle();
    await mesh.call(setPinPolicy, { clear: "with-the-alarm" }, { at: "b" });
    mesh.heal();
    await settle();
    expect(limitsAt("b").policy().onOverTemperature).toBe("stop");
  });

  it("a lowered quota wins over one that was raised later", async () => {
    const { limitsAt, mesh, setPins, settle } = await start();
    await setPins("a", 5);
    mesh.partition(["b"]);
    await setPins("a", 2);
    await setPins("b", 9);
    mesh.heal();
    await settle();
    expect(limitsAt("b").quotaOf("garden")?.pins).toBe(2);
  });
});

describe("an edit that a node cannot verify", () => {
  const NEWER = 2 ** 47;

  it("applies the limits of a quota that are stricter, and stays out of backups", async () => {
    const { limitsAt, mesh, putOld } = await start();
    const quota = { ...GARDEN, pins: 1, pwm: 4 };
    await mesh.call(setPinQuota, quota);
    await putOld("quota/garden", NEWER, { ...GARDEN, pins: 9, pwm: 2, i2cDevices: 0 });
    expect(limitsAt("b").quotaOf("garden")).toEqual({ ...GARDEN, pins: 1, pwm: 2, i2cDevices: 0 });
    expect(
      limitsAt("b")
        .quotaStore.all()
        .map(({ spec }) => spec),
    ).toEqual([quota]);
  });

  it("does not remove a quota", async () => {
    const { limitsAt, putOld, setPins } = await start();
    await setPins("a", 1);
    await putOld("quota/garden", NEWER, null);
    expect(limitsAt("b").quotaOf("garden")?.pins).toBe(1);
  });

  it("applies the parts of a policy that are stricter", async () => {
    const { limitsAt, putOld } = await start();
    await putOld("policy", 1, { onUnderVoltage: "stop", clear: "with-the-alarm", boardMilliwatts: 500 });
    expect(limitsAt("b").policy()).toMatchObject({ onUnderVoltage: "stop", clear: "by-hand" });
    expect([165, 900, null].map((limit) => limitsAt("b").powerBudget(limit))).toEqual([165, 500, 500]);
  });

  it.each([5, 2 ** 48])("gives way to the next edit if its version is %i", async (version) => {
    const { limitsAt, putOld, setPins } = await start();
    await putOld("quota/garden", version, { ...GARDEN, pins: 0 });
    await setPins("a", 2);
    expect(limitsAt("b").quotaOf("garden")?.pins).toBe(2);
  });

  it("is listed as a quota until a user removes it", async () => {
    const { mesh, putOld, settle } = await start();
    await putOld("quota/garden", 5, { ...GARDEN, pins: 0 });
    expect((await mesh.call(listPinQuotas, {})).items).toMatchObject([{ pins: 0 }]);
    await mesh.call(removePinQuota, GARDEN);
    await settle();
    expect((await mesh.call(listPinQuotas, {}, { at: "b" })).items).toEqual([]);
  });
});

it("accepts a quota that 0.4.0 has signed", async () => {
  const { limitsAt, putOld } = await start();
  const signed =
    '{"id":"quota/garden","kind":"gpio setting","value":{"namespace":"garden","pins":3},"version":7}';
  await putOld("quota/garden", 7, { ...GARDEN, pins: 3 }, `ada/${hash("sha256", signed)}`);
  expect(
    limitsAt("b")
      .quotaStore.all()
      .map(({ spec }) => spec),
  ).toEqual([{ ...GARDEN, pins: 3 }]);
});

it("restores the quotas of a founded mesh, except one that a user has set since", async () => {
  const { limitsAt, mesh, setPins, settle } = await start();
  await setPins("a", 5);
  const founder = {
    node: mesh.node("a").id,
    nowMs: 0,
    userName: "ada",
    sign: (digest: string) => `ada/${digest}`,
  };
  for (const namespace of ["garden", "shed"])
    await mesh.run(
      limitsAt("a").quotaStore.log.publish(firstEdit(pinQuotas, { namespace, pins: 1 }, founder)),
    );
  await settle();
  expect(
    limitsAt("b")
      .quotaStore.all()
      .map(({ spec }) => spec)
      .map(({ pins }) => pins),
  ).toEqual([5, 1]);
});

it("hides a quota and its history from the users of other namespaces", async () => {
  const { mesh, setPins } = await start();
  await setPins("a", 1);
  mesh.users.setRights("tom", ({ namespace }) => namespace !== "garden");
  const asTom = { user: "tom" };
  expect((await mesh.call(listPinQuotas, {}, asTom)).items).toEqual([]);
  await expect(mesh.call(getPinQuota, GARDEN, asTom)).rejects.toMatchObject({ code: "NOT_FOUND" });
  await expect(mesh.call(getPinQuotaHistory, GARDEN, asTom)).rejects.toMatchObject({
    code: "PERMISSION_DENIED",
  });
});
