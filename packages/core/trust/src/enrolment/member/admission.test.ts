import { expect, it } from "vitest";
import { verifyAll } from "../../statements/view.ts";
import { testMesh } from "../../testing/mesh.ts";
import { bundleFor } from "./admission.ts";

it("sends a new member all statements, or only the essential ones if the mesh is too large", async () => {
  const mesh = await testMesh();
  const all = mesh.trust.envelopes();
  expect(bundleFor(mesh.node.node, all)).toEqual(all);
  const needed = bundleFor(mesh.node.node, all, 100);
  expect(needed.length).toBe(all.length - 1);
  const { rejected, view } = verifyAll(needed, mesh.trust.meshId);
  expect(rejected).toEqual([]);
  expect([view.members.size, view.credentials.size]).toEqual([1, 0]);
  mesh.dispose();
});
