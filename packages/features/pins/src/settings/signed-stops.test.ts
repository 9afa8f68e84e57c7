import { MeshError } from "@pi-controller/schema";
import { expect, it, onTestFinished } from "vitest";
import { startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";
import { type Setting, settingsCollection } from "./setting.ts";

async function withStop() {
  const mesh = await startGpioMesh({ nodes: 2 });
  onTestFinished(() => mesh.dispose());
  await mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, contextOf()));
  await mesh.until(() => mesh.peer(1).settings.stops().length === 1);
  const document = mesh.peer(0).documents.mesh.collection(settingsCollection);
  const [genuine = expect.unreachable()] = document.all();
  return {
    mesh,
    document,
    genuine,
    listAt: (index: number) => mesh.peer(index).settings.records.list(),
    forge: async (change: Partial<Setting>) => {
      await mesh.finish(document.put(genuine.id, { ...genuine, witness: null, ...change }));
      await mesh.run(3_000);
    },
  };
}

it("gives every node the signature of the user who renews a stop", async () => {
  const { listAt, mesh } = await withStop();
  const [stop = expect.unreachable()] = await listAt(0);
  await mesh.finish(stop.keep(contextOf("bea")));
  await mesh.run(3_000);
  for (const index of [0, 1])
    expect(await listAt(index)).toMatchObject([{ signature: `bea/${stop.digest}`, isInEffect: true }]);
});

it("writes a stop's valid signature back over one that a member has damaged", async () => {
  const { document, forge, genuine } = await withStop();
  await forge({ signature: "forged" });
  expect(document.get(genuine.id)?.signature).toBe(genuine.signature);
});

it("does not bring back a stop that was cleared after it was listed", async () => {
  const { document, genuine, listAt, mesh } = await withStop();
  const [stop = expect.unreachable()] = await listAt(0);
  await mesh.finish(mesh.peer(0).gpio.clear(null, contextOf()));
  await mesh.finish(stop.keep(contextOf("bea")));
  expect(document.get(genuine.id)?.value).toHaveProperty("clearedBy");
  expect(await listAt(0)).toMatchObject([{ isObsolete: true }]);
});

it("refuses to sign a forged stop whose version no clearing could exceed", async () => {
  const { forge, listAt } = await withStop();
  await forge({ version: 2 ** 48 });
  const [, forgery = expect.unreachable()] = await listAt(0);
  await expect(forgery.keep(contextOf())).rejects.toThrow("version is so high");
});

it("removes a forged stop without clearing the genuine one", async () => {
  const { document, forge, genuine, listAt, mesh } = await withStop();
  await forge({ version: genuine.version + 1 });
  const [, { remove = expect.unreachable() } = {}] = await listAt(0);
  await expect(remove(contextOf("mona"))).rejects.toThrow(MeshError);
  await mesh.finish(remove(contextOf()));
  expect([document.get(genuine.id), mesh.peer(0).settings.stops()]).toMatchObject([
    genuine,
    [{ reason: "smoke" }],
  ]);
});
