import { expect, it } from "vitest";
import { startMesh } from "./mesh.fixture.ts";

/** The gateway's deadline for a user's request. */
const REQUEST_MS = 8_000;

it("skips nodes that hang or are down, within the request's deadline", async () => {
  const { backupsAt, mesh, seedMeter } = await startMesh(["here", "hung", "down", "sound"]);
  for (const name of ["hung", "down", "sound"]) await seedMeter(name);
  await mesh.clock.advance(100);
  mesh.network.pause(mesh.node("hung").id);
  mesh.crash("down");

  const startMs = mesh.clock.monotonic();
  const saved = await mesh.run(Promise.resolve(backupsAt("here").save()));
  expect(saved).toMatchObject([{ device: "meter", node: mesh.node("sound").id, nodeName: "sound" }]);
  expect(mesh.clock.monotonic() - startMs).toBeLessThan(REQUEST_MS);
  expect(mesh.problems).toMatchObject([{ level: "warn", fields: { node: "hung" } }]);
});

it("gives a lost node's history to the machine that replaces it", async () => {
  const before = await startMesh(["shed"]);
  await before.seedMeter("shed");
  const saved = (await before.backupsAt("shed").save()) ?? expect.unreachable();

  const { backupsAt, mesh } = await startMesh(["replacement"]);
  const part = backupsAt("replacement");
  for (const task of await part.takeOver(saved)) await mesh.run(task.run());
  expect(await mesh.run(Promise.resolve(part.save()))).toEqual([
    { ...saved[0], device: "meter", node: mesh.node("replacement").id, nodeName: "replacement" },
  ]);
});
