// Uploaded images in the mesh's backups. Only the current image of each tag is saved, since a restored deployment is planned again.
import { Readable } from "node:stream";
import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { readFilesThatFit } from "@pi-controller/feature/saved-files";
import type { CallContext } from "@pi-controller/procedures";
import type { CatalogImage } from "./catalog.ts";
import { MAX_SAVED_IMAGE_BYTES } from "./contract/index.ts";
import type { ImageLibrary } from "./library.ts";
import type { ImagesComponents } from "./ports.ts";
import { restoreImage, type SavedImage } from "./records.ts";

async function currentImages(components: ImagesComponents): Promise<CatalogImage[]> {
  return (await components.catalog.read()).images.filter(
    ({ isConfirmed, isCurrent }) => isCurrent && isConfirmed,
  );
}

export async function saveImages(components: ImagesComponents): Promise<SavedImage[] | undefined> {
  const images = await currentImages(components);
  if (images.length === 0) return undefined;
  const files = images.map(({ file }) => file);
  const archives = await readFilesThatFit(components.files, files, MAX_SAVED_IMAGE_BYTES);
  return images.map(({ digest, file, name }, index) => {
    const archive = archives.get(file.sha256);
    const isFirst = images.findIndex((other) => other.digest === digest) === index;
    return { name, digest, ...(isFirst && archive !== undefined && { archive }) };
  });
}

export async function compareImages(
  components: ImagesComponents,
  saved: readonly SavedImage[],
  { calls, context, occasion }: PartRestoreRequest,
): Promise<PartComparison> {
  const current = new Map((await currentImages(components)).map(({ digest, name }) => [name, digest]));
  const differences = saved.flatMap(({ digest, name }): Difference[] => {
    if (current.get(name) === digest) return [];
    // The owner has uploaded it again since the recovery began.
    if (current.has(name) && occasion !== undefined) return [];
    const change = current.has(name) ? "Move the tag back to the saved image" : "Upload it";
    const archive = saved.find((each) => each.digest === digest)?.archive;
    if (archive !== undefined)
      return [{ name, change, apply: () => calls.call(restoreImage, { name, archive }, context) }];
    // A recovery names these in one remark instead.
    return occasion === undefined
      ? [{ name, change, problem: "The backup has only its name. Upload it again" }]
      : [];
  });
  return { names: saved.map(({ name }) => name), differences };
}

/** Verifies the archive like any upload. */
export async function uploadSaved(
  library: ImageLibrary,
  { archive, name }: { readonly archive: string; readonly name: string },
  call: CallContext,
): Promise<void> {
  await library.upload(Readable.from([Buffer.from(archive, "base64")]), name, call);
}
