import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { GpioQuota } from "../contract/schemas/safety.ts";
import { type GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";
import { type Setting, settingDigest, settingsCollection, stopKey } from "./setting.ts";

const quota: GpioQuota = { namespace: "default", pins: 1 };

describe("mesh-wide settings", () => {
  let mesh: GpioMesh;
  beforeEach(async () => {
    mesh = await startGpioMesh({ nodes: 3 });
  });
  afterEach(() => mesh.dispose());

  const settingsAt = (index: number) => mesh.peer(index).settings;
  /** The mesh document of a member that runs other software. */
  const hostile = () => mesh.peer(2).documents.mesh;
  const signedBy = (name: string, setting: Omit<Setting, "signature" | "witness">): Setting => ({
    ...setting,
    signature: `${name}/${settingDigest(setting)}`,
    witness: null,
  });

  it("are applied and cleared on all nodes when an authorized user signs them", async () => {
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, contextOf()));
    await mesh.until(() => settingsAt(1).stops().length === 1);
    await mesh.finish(mesh.peer(1).gpio.clear(null, contextOf()));
    await mesh.until(() => settingsAt(0).stops().length === 0);
  });

  it("can be set by a user whose login expires in a few seconds", async () => {
    const ending = contextOf("ada", {
      signIntent: async (digest, validForMs) => {
        if (validForMs > 3_000) throw new MeshError("FAILED_PRECONDITION", "The login expires earlier");
        return `ada/${digest}`;
      },
    });
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, ending));
    await mesh.finish(mesh.peer(0).gpio.clear(null, ending));
    await mesh.until(() => settingsAt(1).stops().length === 0);
  });

  it("survive a member deleting, altering or forging them", async () => {
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, contextOf()));
    await mesh.finish(mesh.peer(0).gpio.setQuota(quota, contextOf()));
    await mesh.until(() => settingsAt(1).stops().length === 1 && settingsAt(1).quotas().length === 1);
    const [standing] = settingsAt(0).stops();
    const id = stopKey(standing?.id ?? "");
    const version = (hostile().collection(settingsCollection).get(id)?.version ?? 0) + 1;
    const cleared = { id, version, value: { ...standing, clearedBy: "ada" } };
    const forgeries: readonly (Setting | undefined)[] = [
      undefined,
      { ...cleared, signature: null, witness: null },
      // A witness can only set a stop, not clear it.
      { ...cleared, signature: null, witness: { node: nodeIdOf(2), signature: "c2lnbmVk" } },
      { ...signedBy("ada", cleared), version: version + 1 },
      // This user may see stops, but not clear them.
      signedBy("mona", cleared),
    ];
    await mesh.endOwner(2);
    for (const forgery of forgeries) {
      await mesh.finish(
        hostile().transact((transaction) => {
          if (forgery === undefined) transaction.delete(settingsCollection, id);
          else transaction.put(settingsCollection, id, forgery);
          transaction.put(settingsCollection, "quota/default", {
            ...{ id: "quota/default", version: 9, value: { namespace: "default", pins: 100 } },
            ...{ signature: null, witness: null },
          });
        }),
      );
      await mesh.run(3_000);
      for (const index of [0, 1]) {
        expect(settingsAt(index).stops()).toEqual([standing]);
        expect(settingsAt(index).quotaOf("default")).toEqual(quota);
      }
    }
  });

  it("cannot be rolled back by replaying an older version, even across a restart", async () => {
    const set = (pins: number) => mesh.finish(mesh.peer(0).gpio.setQuota({ ...quota, pins }, contextOf()));
    await set(100);
    const kept = mesh.peer(0).documents.mesh.collection(settingsCollection).get("quota/default");
    await set(1);
    await mesh.until(() => settingsAt(1).quotaOf("default")?.pins === 1);
    if (kept === undefined) throw new Error("It was set");
    mesh.kill(1);
    await mesh.finish(hostile().collection(settingsCollection).put("quota/default", kept));
    await mesh.begin(1);
    await mesh.connectAll();
    for (const index of [0, 1]) expect(settingsAt(index).quotaOf("default")?.pins).toBe(1);
    await mesh.until(() => hostile().collection(settingsCollection).get("quota/default")?.value?.pins === 1);
  });

  it("drop cleared stops once no member can bring them back", async () => {
    const stopOnce = async () => {
      await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "" }, contextOf()));
      await mesh.until(() => settingsAt(1).stops().length === 1);
      await mesh.finish(mesh.peer(1).gpio.clear(null, contextOf()));
    };
    const published = (index: number) => mesh.peer(index).documents.mesh.collection(settingsCollection);
    await stopOnce();
    await mesh.run(4_000_000);
    for (const index of [0, 1, 2]) expect(published(index).all()).toEqual([]);
    // A node that is off when the stop is cleared could otherwise stop outputs again.
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "" }, contextOf()));
    await mesh.until(() => settingsAt(2).stops().length === 1);
    await mesh.run(1_000);
    mesh.kill(2);
    await mesh.finish(mesh.peer(1).gpio.clear(null, contextOf()));
    await mesh.run(4_000_000);
    expect(published(0).all()).toHaveLength(1);
    await mesh.begin(2);
    await mesh.connectAll();
    await mesh.until(() => settingsAt(2).stops().length === 0);
    await mesh.run(4_000_000);
    for (const index of [0, 1, 2]) {
      expect(published(index).all()).toEqual([]);
      expect(settingsAt(index).stops()).toEqual([]);
    }
  });

  it("accept a stop from a user who cannot sign, if a member witnesses it", async () => {
    const unable = contextOf("ada", {
      signIntent: () => Promise.reject(new Error("A stop pass signs nothing")),
    });
    mesh.kill(1);
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "" }, unable));
    await mesh.begin(1);
    await mesh.connectAll();
    expect(settingsAt(1).stops()).toHaveLength(1);
    await expect(mesh.finish(mesh.peer(0).gpio.clear(null, unable))).rejects.toThrow("signs nothing");
    expect(settingsAt(0).stops()).toHaveLength(1);
  });
});

describe("a setting whose signer was removed", () => {
  let mesh: GpioMesh;
  beforeEach(async () => {
    mesh = await startGpioMesh({ nodes: 2 });
  });
  afterEach(() => mesh.dispose());

  /** Above the version of any edit that a test makes. */
  const NEWER = 2 ** 47;
  const settings = () => mesh.peer(1).settings;
  async function publish(id: string, version: number, value: Setting["value"]): Promise<void> {
    const signature = `gone/${settingDigest({ id, version, value })}`;
    const records = mesh.peer(0).documents.mesh.collection(settingsCollection);
    await mesh.finish(records.put(id, { id, version, value, signature, witness: null }));
    await mesh.run(3_000);
  }

  it("applies the limits of a quota that are stricter", async () => {
    await mesh.finish(mesh.peer(0).gpio.setQuota({ ...quota, pwm: 4 }, contextOf()));
    await publish("quota/default", NEWER, { namespace: "default", pins: 9, pwm: 2, i2cDevices: 0 });
    expect(settings().quotas()).toEqual([{ namespace: "default", pins: 1, pwm: 2, i2cDevices: 0 }]);
  });

  it("stays out of backups", async () => {
    await mesh.finish(mesh.peer(0).gpio.setQuota(quota, contextOf()));
    const policy = settings().policy();
    await publish("quota/default", NEWER, { ...quota, pins: 0 });
    await publish("policy", 1, { onUnderVoltage: "stop" });
    expect(settings().verified()).toEqual({ quotas: [quota], policy });
  });

  it("does not remove a quota", async () => {
    await mesh.finish(mesh.peer(0).gpio.setQuota(quota, contextOf()));
    await publish("quota/default", NEWER, null);
    expect(settings().quotas()).toEqual([quota]);
  });

  it("applies the parts of a policy that are stricter", async () => {
    await publish("policy", 1, { onUnderVoltage: "stop", clear: "with-the-alarm", boardMilliwatts: 500 });
    expect(settings().policy()).toMatchObject({ onUnderVoltage: "stop", clear: "by-hand" });
    expect([165, 900, null].map((limit) => settings().powerBudget(limit))).toEqual([165, 500, 500]);
  });

  it.each([5, 2 ** 48])("can be replaced again and again if its version is %i", async (version) => {
    await publish("quota/default", version, { ...quota, pins: 0 });
    for (const pins of [2, 3]) {
      await mesh.finish(mesh.peer(0).gpio.setQuota({ ...quota, pins }, contextOf()));
      await mesh.until(() => settings().quotaOf("default")?.pins === pins);
    }
  });

  it.each([
    ["renew", [quota]],
    ["remove", []],
  ] as const)("is no longer listed as lapsed once a user chooses to %s it", async (action, quotas) => {
    await publish("quota/default", 5, { ...quota });
    const [listed] = await settings().records.list();
    expect(listed).toMatchObject({ description: "Pin quota of default (pins: 1)", isInEffect: true });
    await mesh.finish(listed?.[action]?.(contextOf()) ?? Promise.resolve());
    await mesh.run(3_000);
    expect(mesh.peer(0).settings.quotas()).toEqual(quotas);
    expect(await mesh.peer(0).settings.records.list()).toMatchObject([{ problem: undefined }]);
  });
});

describe("settings in a single-node mesh", () => {
  it("need no signature, and are signed along with the next signed change", async () => {
    const mesh = await startGpioMesh({ nodes: 1 });
    const unable = contextOf("ada", {
      signIntent: () => Promise.reject(new MeshError("PERMISSION_DENIED", "A JWT signs nothing")),
    });
    const { gpio, settings } = mesh.peer(0);
    await mesh.finish(gpio.stop(null, { reason: "" }, unable));
    expect((await mesh.finish(gpio.clear(null, unable))).mesh).toEqual([]);
    await mesh.finish(gpio.setQuota(quota, unable));
    await mesh.finish(gpio.setPolicy({ ...settings.policy(), boardMilliwatts: 7 }, unable));
    expect(settings.quotas()).toEqual([quota]);
    await mesh.end(0);
    await mesh.begin(0);
    expect(mesh.peer(0).settings.stops()).toEqual([]);
    expect(mesh.peer(0).settings.policy().boardMilliwatts).toBe(7);
    await mesh.begin(1);
    await mesh.connectAll();
    const refused = mesh.finish(mesh.peer(0).gpio.setQuota({ ...quota, pins: 2 }, unable));
    await expect(refused).rejects.toThrow("signs nothing");
    expect(mesh.peer(1).settings.quotas()).toEqual([]);
    await mesh.finish(mesh.peer(0).gpio.setQuota({ namespace: "plant", pins: 3 }, contextOf()));
    await mesh.until(() => mesh.peer(1).settings.quotas().length === 2);
    expect(mesh.peer(1).settings.policy().boardMilliwatts).toBe(7);
    await mesh.dispose();
  });
});
