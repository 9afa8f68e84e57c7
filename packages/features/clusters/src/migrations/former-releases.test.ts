import { hash } from "node:crypto";
import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { expect, it } from "vitest";
import * as z from "zod";
import { releaseFiles } from "../contract/k3s-release.ts";
import { manifest } from "../manifest.ts";
import { ReleaseCatalogue } from "../releases/release-catalogue.ts";

const FILE = {
  version: "v1.37.2+k3s1",
  fileName: "k3s-arm64",
  sha256: "a".repeat(64),
  bytes: 9,
  source: "upload",
} as const;

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const files = {
        holders: () => [context.nodes.self],
        keep: () => () => {},
        fetch: async () => "",
        remove: async () => {},
      };
      const catalogue = new ReleaseCatalogue({ ...context, files });
      return { releases: withResources([catalogue.store], { catalogue }) };
    },
  });
  await mesh.add("a", "b");
  return mesh;
}

describeKind(releaseFiles, async () => {
  const sized = (bytes: number) => ({ ...FILE, bytes });
  return { mesh: await start(), specs: [sized(1), sized(2), sized(3)] as const };
});

it.each([
  ["installs a file that 0.4.0 has listed", FILE.sha256, 1],
  ["does not install a file of 0.4.0 whose hash a member has changed", "b".repeat(64), 0],
])("%s", async (_title, sha256, count) => {
  const mesh = await start();
  const signed = `{"fileName":"k3s-arm64","kind":"k3s-release","sha256":"${FILE.sha256}","version":"v1.37.2+k3s1"}`;
  const added = {
    architecture: "arm64",
    kind: "program",
    addedBy: "ada",
    addedAt: "2026-01-01T00:00:00.000Z",
  };
  const records = mesh
    .node("a")
    .documents.mesh.collection({ name: "k3s-releases", schema: z.looseObject({}) });
  await records.put("v1.37.2+k3s1/k3s-arm64", {
    ...FILE,
    ...added,
    sha256,
    signature: `ada/${hash("sha256", signed)}`,
  });
  expect(await mesh.peer("a").features.releases.catalogue.confirmed()).toHaveLength(count);
});
