import { hash } from "node:crypto";
import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeFormer, describeKind } from "@pi-controller/feature/testing/kind-contract";
import { expect, it } from "vitest";
import * as z from "zod";
import { packageVersions } from "../contract/packages.ts";
import { manifest } from "../manifest.ts";
import { createPackageVersions, type PackageVersion } from "./package-versions.ts";

const described = (description: string) => ({ id: "shop", version: "1.0", definition: { description } });

/** `registry.test.ts` covers the checks. */
async function startMesh() {
  const checks = { check: async (spec: PackageVersion) => spec, checkDeletion: async () => [] };
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      deployments: withResources([createPackageVersions(context, async () => checks)], {}),
    }),
  });
  await mesh.add("a", "b");
  return mesh;
}

describeKind(packageVersions, async () => ({
  mesh: await startMesh(),
  specs: [described("one"), described("two"), described("three")],
}));

describeFormer(packageVersions, async () => {
  const text = '{"name":"shop","version":"1.0","description":"one","createdBy":"ada","createdAtMs":1}';
  return {
    mesh: await startMesh(),
    key: "shop@1.0",
    record: { text },
    signed: `packages\n${text}`,
    forged: { text: text.replace("one", "two") },
    spec: described("one"),
    backup: [{ name: "shop", version: "1.0", description: "one" }],
  };
});

it("a package that a node of 0.4.0 deletes is gone on the upgraded ones", async () => {
  const mesh = await startMesh();
  const text = '{"name":"shop","version":"1.0","createdBy":"ada","createdAtMs":1}';
  const records = mesh.node("a").documents.mesh.collection({ name: "packages", schema: z.looseObject({}) });
  const namesAtB = () =>
    mesh.peer("b").features.deployments.resources.flatMap((store) => store.all().map(({ name }) => name));
  await mesh.run(records.put("shop@1.0", { text, signature: `ada/${hash("sha256", `packages\n${text}`)}` }));
  await mesh.clock.advance(1_000);
  expect(namesAtB()).toEqual(["shop/1.0"]);
  await mesh.run(records.delete("shop@1.0"));
  await mesh.clock.advance(1_000);
  expect(namesAtB()).toEqual([]);
});
