import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";
import { type Setting, settingDigest, settingsCollection, stopKey } from "./setting.ts";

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

  it("reach a new node, although the only node that had signed the stop has left", async () => {
    const signIntent = () => Promise.reject(new MeshError("PERMISSION_DENIED", "A stop pass cannot sign"));
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, contextOf("ada", { signIntent })));
    await mesh.run(1_000);
    mesh.remove(0);
    await mesh.end(1);
    await mesh.begin(1);
    await mesh.begin(3);
    await mesh.connectAll();
    expect(settingsAt(3).stops()).toMatchObject([{ reason: "smoke" }]);
  });

  it("survive a member deleting, altering or forging them", async () => {
    await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, contextOf()));
    await mesh.until(() => settingsAt(1).stops().length === 1);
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
        }),
      );
      await mesh.run(3_000);
      for (const index of [0, 1]) {
        expect(settingsAt(index).stops()).toEqual([standing]);
      }
    }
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

it("a stop of a single-node mesh is cleared without a signature, and stays cleared after a restart", async () => {
  const mesh = await startGpioMesh({ nodes: 1 });
  const unable = contextOf("ada", {
    signIntent: () => Promise.reject(new MeshError("PERMISSION_DENIED", "A JWT signs nothing")),
  });
  const { gpio } = mesh.peer(0);
  await mesh.finish(gpio.stop(null, { reason: "" }, unable));
  expect((await mesh.finish(gpio.clear(null, unable))).mesh).toEqual([]);
  await mesh.end(0);
  await mesh.begin(0);
  expect(mesh.peer(0).settings.stops()).toEqual([]);
  await mesh.dispose();
});
