import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { startMesh } from "./mesh.fixture.ts";

it("restores a lost node's history to its replacement once the node that stores it responds", async () => {
  const before = await startMesh(["shed"]);
  await before.seedMeter("shed");
  const saved = (await before.backupsAt("shed").save()) ?? expect.unreachable();
  const lost = { id: before.mesh.node("shed").id, name: "shed", labels: {}, model: null };

  const { backupsAt, mesh } = await startMesh(["founder", "replacement"]);
  const takeOver = () => mesh.run(backupsAt("replacement").replaceNode(lost));
  // Each backup also removes the file of lost nodes if it is no longer needed.
  const backUp = () => mesh.run(Promise.resolve(backupsAt("founder").save()));
  await backupsAt("founder").restore(saved);
  await mesh.stop("founder");
  expect(await takeOver()).toEqual([expect.stringMatching(/^History stored on founder: /)]);
  await mesh.start("founder");
  await backUp();
  expect(await takeOver()).toEqual([]);
  expect(await backUp()).toEqual([
    { ...saved[0], device: "meter", node: mesh.node("replacement").id, nodeName: "replacement" },
  ]);
  expect(existsSync(join(mesh.node("founder").directory, "lost-history.json"))).toBe(false);
});
