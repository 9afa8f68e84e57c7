import { TestMesh } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { manifest } from "./manifest.ts";
import { olderNodeProblems } from "./problems.ts";

it("lists older nodes by what they lack, until they are upgraded", async () => {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add(
    "a",
    { name: "c", release: "0.1.0" },
    { name: "b", release: "0.2.0" },
    { name: "d", release: "0.3.0" },
    { name: "joining", release: "unannounced" },
  );
  const { membership } = mesh.peer("a").contextOf(manifest);
  expect(olderNodeProblems(membership)).toMatchObject([
    { severity: "warning", title: "Pi-Controller on b, c is too old for some features" },
    { severity: "info", title: "Problems on d may be missing from this list" },
  ]);
  for (const name of ["b", "c", "d"]) await mesh.describe(name, { release: "current" });
  expect(olderNodeProblems(membership)).toEqual([]);
});
