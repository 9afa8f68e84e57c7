import { hash } from "node:crypto";
import { expect, it } from "vitest";
import * as z from "zod";
import { startNamingMesh } from "../testing/naming-mesh.ts";

it.each([
  ["vouches for its value", "lab", true],
  ["counts for nothing if a member has changed its value", "attic", undefined],
])("a signed label of 0.4.0 %s", async (_title, value, verdict) => {
  const { featureAt, id: node, mesh, read, settle } = await startNamingMesh();
  const signed = `{"key":"room","kind":"node label","node":"${node}","value":"lab","version":7}`;
  const record = { node, key: "room", value, version: 7, signature: `ada/${hash("sha256", signed)}` };
  const old = mesh.node("a").documents.mesh.collection({ name: "signed-labels", schema: z.looseObject({}) });
  await mesh.run(old.put(`${node}/room`, record));
  await mesh.add("c");
  await settle();
  expect(featureAt("c").names.has(node, "room", value)).toBe(verdict);
  expect(read("c").labels).toEqual({ row: "2", ...(verdict && { room: value }) });
});
