import { hash } from "node:crypto";
import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { expect, it } from "vitest";
import * as z from "zod";
import { ImageCatalog, type ImagesContext } from "./catalog.ts";
import { uploads } from "./contract/index.ts";
import { manifest } from "./manifest.ts";
import { idOf } from "./records.ts";

const NAMED = { name: "docker.io/library/app:1", digest: `sha256:${"d".repeat(64)}` };
const UPLOAD = {
  architectures: ["arm64" as const],
  by: "ada",
  file: { bytes: 9, sha256: "f".repeat(64) },
  keepers: [],
  sequence: 1,
};

async function start() {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const files = { holders: () => [context.nodes.self] } as unknown as ImagesContext["files"];
      const catalog = new ImageCatalog({ ...context, files });
      return { images: withResources([catalog.store], { catalog }) };
    },
  });
  await mesh.add("a", "b");
  return mesh;
}

describeKind(
  uploads,
  async () => {
    const numbered = (sequence: number) => ({ ...NAMED, ...UPLOAD, exposedPorts: [], sequence });
    return { mesh: await start(), specs: [numbered(1), numbered(2), numbered(3)] as const };
  },
  { hasContents: true },
);

/** Reads the catalog after a record of 0.4.0 has arrived. @param changes what a member has changed after it was signed */
async function readWith(upload: object | null, changes: object = {}) {
  const mesh = await start();
  const signed = {
    changedAt: "2026-01-01T00:00:00.000Z",
    digest: NAMED.digest,
    kind: "container image",
    name: NAMED.name,
    upload,
  };
  const { kind: _, ...record } = {
    ...signed,
    signature: `ada/${hash("sha256", JSON.stringify(signed))}`,
    ...changes,
  };
  await mesh
    .node("a")
    .documents.mesh.collection({ name: "images", schema: z.looseObject({}) })
    .put(idOf(NAMED), record);
  return mesh.peer("a").features.images.catalog.read();
}

it.each([
  [[80], [80]],
  [undefined, []],
  [[0], []],
])("reads an upload of 0.4.0 with the unsigned ports %j", async (given, exposedPorts) => {
  const { images } = await readWith(UPLOAD, { exposedPorts: given });
  expect(images).toMatchObject([{ ...NAMED, exposedPorts, isConfirmed: true, isCurrent: true }]);
});

it("reads a deletion of 0.4.0", async () => {
  expect((await readWith(null)).deleted).toMatchObject([NAMED]);
});

it("does not confirm an upload of 0.4.0 that a member has changed", async () => {
  const { images } = await readWith(UPLOAD, { upload: { ...UPLOAD, sequence: 2 } });
  expect(images).toMatchObject([{ isConfirmed: false, isCurrent: false }]);
});

it("ignores a deletion that a member has made of an upload of 0.4.0", async () => {
  expect((await readWith(UPLOAD, { upload: null })).deleted).toEqual([]);
});
