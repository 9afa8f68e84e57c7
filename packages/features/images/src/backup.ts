// Uploaded images in the mesh's backups. Only the current image of each tag is saved, since a restored deployment is planned again.
import type { PlanContext, RestorePlan } from "@pi-controller/feature/resources";
import { readFilesThatFit } from "@pi-controller/feature/saved-files";
import type { CatalogImage } from "./catalog.ts";
import { MAX_SAVED_IMAGE_BYTES } from "./contract/index.ts";
import type { ImagesComponents } from "./ports.ts";
import type { SavedImage } from "./records.ts";

async function currentImages(components: ImagesComponents, tag?: string): Promise<CatalogImage[]> {
  return (await components.catalog.read(tag)).images.filter(
    ({ isConfirmed, isCurrent }) => isCurrent && isConfirmed,
  );
}

export async function saveImages(components: ImagesComponents): Promise<SavedImage[]> {
  const images = await currentImages(components);
  const files = images.map(({ file }) => file);
  const archives = await readFilesThatFit(components.files, files, MAX_SAVED_IMAGE_BYTES);
  return images.map(({ digest, file, name }, index) => {
    const archive = archives.get(file.sha256);
    const isFirst = images.findIndex((other) => other.digest === digest) === index;
    return { name, digest, ...(isFirst && archive !== undefined && { archive }) };
  });
}

export async function planFor(
  components: ImagesComponents,
  { digest, name }: SavedImage,
  { backup, request: { occasion } }: PlanContext<SavedImage>,
): Promise<RestorePlan<SavedImage>> {
  const [current] = await currentImages(components, name);
  // In a recovery, the owner has uploaded it again meanwhile.
  if (current !== undefined && (current.digest === digest || occasion !== undefined)) return undefined;
  const change = current === undefined ? "Upload it" : "Move the tag back to the saved image";
  const archive = backup.resources.find((each) => each.digest === digest)?.archive;
  if (archive !== undefined) return { change, spec: { name, digest, archive } };
  // A recovery names these in one remark instead.
  return occasion === undefined
    ? { change, problem: "The backup has only its name. Upload it again" }
    : undefined;
}
