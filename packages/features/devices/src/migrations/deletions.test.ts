import { hash } from "node:crypto";
import { signRecord } from "@pi-controller/feature/signing";
import { expect, it } from "vitest";
import { DeviceMesh } from "../testing/device-mesh.ts";
import { virtualSwitch } from "../testing/samples.ts";
import { deletionsCollection } from "./deletions.ts";

it.each([
  ["carries out a deletion that 0.3.0 has left for it", "lamp", []],
  ["ignores a deletion whose signer may not delete the device", "pump", ["pump"]],
])("a node that returns %s", async (_claim, forbidden, left) => {
  const home = await DeviceMesh.start({}, { nodes: 2 });
  await home.add("pump", virtualSwitch, "b");
  const { id } = JSON.parse(home.machine("b").definitionsFile.text ?? "").devices[0] as { id: string };
  const node = home.id("b");
  home.mesh.crash("b");
  const user = home.userWithout({ verb: "delete", resource: "devices", name: forbidden });
  const signature = await signRecord(
    home.mesh.caller({ user }),
    hash("sha256", `device-deletion\n${node}\n${id}`),
  );
  const deletions = home.mesh.node("a").documents.mesh.collection(deletionsCollection);
  await deletions.put(id, { id, node, signature });
  expect(await home.names()).toEqual([]);
  await home.mesh.start("b");
  await home.run(1_000);
  expect([await home.names(), deletions.all()]).toEqual([left, []]);
});
