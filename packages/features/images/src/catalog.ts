import type { FeatureContext } from "@pi-controller/feature";
import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import { parseImageReference } from "@pi-controller/kube/images";
import { MeshError } from "@pi-controller/schema";
import { type Upload, uploads } from "./contract/index.ts";
import { formerImages } from "./migrations/index.ts";
import { idOf } from "./records.ts";

export type ImagesContext = ResourceContext & Pick<FeatureContext, "boardOf" | "files" | "rootClient">;

/** A tag together with one image that was uploaded under it. */
interface ImageName extends Pick<Upload, "digest" | "name"> {
  readonly id: string;
  /** `REPOSITORY@DIGEST`. */
  readonly pinnedReference: string;
}

export interface CatalogImage extends ImageName, Upload {
  readonly uploadedAt: string;
  /** Whether this node has ever verified it. */
  readonly isAccepted: boolean;
  /** False while it is under review. */
  readonly isConfirmed: boolean;
  /** Whether the tag points to this image. A review does not move the tag back to an earlier one. */
  readonly isCurrent: boolean;
}

export interface CatalogContent {
  /** By name, and the latest upload of each first. */
  readonly images: readonly CatalogImage[];
  readonly deleted: readonly ImageName[];
}

const MAY_UPLOAD = { verb: "create", resource: "images" } as const;

/** The uploads and deletions, and the tags that follow from them. */
export class ImageCatalog {
  readonly store: ResourceStore<Upload>;

  constructor(context: ImagesContext) {
    this.store = new ResourceStore(context, uploads, {
      // An upload also deletes the oldest images of its tag.
      rightsOf: (_name, upload) =>
        upload ? [MAY_UPLOAD] : { anyOf: [{ ...MAY_UPLOAD, verb: "delete" }, MAY_UPLOAD] },
      restorable: (upload) =>
        context.files.holders(upload.file.sha256).length > 0
          ? upload
          : "No node has this image any more. Upload it again",
      displayNameOf: (name) => name.replace(/\/(sha256:.{12}).*$/, " ($1)"),
      inReview: "stops",
      formerly: formerImages,
    });
  }

  /** Includes those that this node cannot verify. */
  uploads(): Upload[] {
    return this.#entries().map(({ spec }) => spec);
  }

  /** @param tag leaves out the images of all other tags */
  async read(tag?: string): Promise<CatalogContent> {
    const { store } = this;
    await store.log.adopt();
    const images: Omit<CatalogImage, "isCurrent">[] = [];
    for (const { changedAt: uploadedAt, name, spec } of this.#entries()) {
      if (tag !== undefined && spec.name !== tag) continue;
      const states = {
        isAccepted: store.find(name) !== undefined,
        isConfirmed: !(await store.isUnderReview(name)),
      };
      images.push(...namesIn(name).map((named) => ({ ...spec, ...named, ...states, uploadedAt })));
    }
    images.sort((a, b) => compare(a.name, b.name) || b.sequence - a.sequence || compare(a.digest, b.digest));
    const currentOf = (wanted: string) =>
      images.find(({ isAccepted, name }) => isAccepted && name === wanted);
    return {
      images: images.map((image) => ({ ...image, isCurrent: currentOf(image.name) === image })),
      deleted: store.deletions().flatMap(({ name }) => namesIn(name)),
    };
  }

  #entries() {
    return [
      ...new Map([...this.store.unverified(), ...this.store.all()].map((each) => [each.name, each])).values(),
    ];
  }
}

/** @param key `NAME/DIGEST`. @returns nothing unless the name is a normalized tag */
function namesIn(key: string): ImageName[] {
  const [name, digest] = [key.slice(0, key.lastIndexOf("/")), key.slice(key.lastIndexOf("/") + 1)];
  const reference = parseImageReference(name);
  if (reference?.name !== name || reference.digest !== undefined) return [];
  return [{ id: idOf({ digest, name }), name, digest, pinnedReference: `${reference.repository}@${digest}` }];
}

/** The full name of the upload that a typed name means. Podman names its images `localhost/NAME`, and lets users leave the prefix out. */
export function uploadedName(images: readonly CatalogImage[], text: string): string | undefined {
  return [text, `localhost/${text}`]
    .map((spelling) => parseImageReference(spelling)?.name)
    .find((name) => images.some((image) => image.name === name || image.pinnedReference === name));
}

/** @throws MeshError FAILED_PRECONDITION while it is under review, so that nobody pulls a stranger's image of that name instead */
export function resolveImage(images: readonly CatalogImage[], text: string): CatalogImage | undefined {
  const accepted = images.filter(({ isAccepted }) => isAccepted);
  const name = uploadedName(accepted, text);
  const found = accepted.filter(
    (image) => image.pinnedReference === name || (image.isCurrent && image.name === name),
  );
  const confirmed = found.find(({ isConfirmed }) => isConfirmed);
  if (found.length === 0 || confirmed !== undefined) return confirmed;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The image ${name} is under review. Run "pictl apps images renew", or delete it`,
  );
}

/** Unlike `localeCompare`, gives the same order on every node. */
function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
