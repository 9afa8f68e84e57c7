import "./backup.ts";
import type { BackupPart } from "@pi-controller/feature/backup";
import type { Saved } from "@pi-controller/feature/resources";
import { applyAll, type RequestOverrides, restoreRequest, savedBy } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { MAX_SAVED_IMAGE_BYTES } from "./contract/index.ts";
import type { SavedImage } from "./records.ts";
import type { TestImage } from "./testing/archives.ts";
import { ImageMesh, type ImageNode } from "./testing/image-mesh.ts";

const partOf = (mesh: ImageMesh) =>
  mesh.peer("a").features.images.backupParts?.[0] as Required<BackupPart<Saved<SavedImage>>>;

const digestsAt = async ({ library }: ImageNode) =>
  (await library.list()).items.filter(({ current }) => current).map(({ digest, name }) => [name, digest]);

/** Backs up a mesh with these uploads, and starts an empty one. */
async function afterDeadCard(...uploads: readonly TestImage[]) {
  const [before, after] = [new ImageMesh(), new ImageMesh()];
  const [old, fresh] = [await before.addNode("a"), await after.addNode("a")];
  for (const image of uploads) await old.upload([image]);
  const saved = await savedBy(partOf(before));
  const caller = { calls: after.peer("a").dispatcher, context: after.caller() };
  const compare = async (overrides: RequestOverrides = {}) =>
    (await partOf(after).compare(saved, restoreRequest(caller, {}, overrides))).differences;
  return { compare, fresh, old, saved, remarks: partOf(after).remarks(saved, restoreRequest(caller)) };
}

it("brings back the current image of each tag with its digest", async () => {
  const { compare, fresh, old, remarks } = await afterDeadCard(
    { names: ["app:1"], layer: "outdated" },
    { names: ["app:1", "app:latest"], layer: "current" },
  );
  await applyAll(await compare());
  expect(await digestsAt(fresh)).toEqual(await digestsAt(old));
  expect([await compare(), remarks]).toEqual([[], []]);
});

it("names an image that is too large for a backup, and restores the others", async () => {
  const { compare, fresh, remarks } = await afterDeadCard(
    { names: ["big:1"], layer: "x".repeat(MAX_SAVED_IMAGE_BYTES) },
    { names: ["small:1"] },
  );
  await applyAll(await compare());
  expect(await digestsAt(fresh)).toEqual([["docker.io/library/small:1", expect.any(String)]]);
  expect(remarks).toEqual([expect.stringMatching(/2 MiB.*again: docker.io\/library\/big:1\.$/)]);
});

it("moves a tag back only when the user restores that part", async () => {
  const { compare, fresh } = await afterDeadCard({ names: ["app:1"], layer: "saved" });
  await fresh.upload([{ names: ["app:1"], layer: "newer" }]);
  expect(await compare()).toEqual([]);
  expect(await compare({ occasion: undefined })).toMatchObject([
    { change: "Move the tag back to the saved image" },
  ]);
});
