import { hash } from "node:crypto";
import { type Collection, canonicalJson } from "@pi-controller/document";
import type { SignatureCheck } from "@pi-controller/feature";
import { type ImageReference, parseImageReference } from "@pi-controller/kube/images";
import type { CallContext } from "@pi-controller/procedures";
import type { ImagesComponents } from "./ports.ts";
import { type ImageRecord, imagesCollection, type Upload } from "./records.ts";

/** Irrelevant for a lasting decision: the check ignores the expiry. */
const SIGNED_FOR_MS = 1_000;
/** A node that was offline for more deletions than this keeps the older images. */
const KEPT_DELETIONS = 100;

/** A tag together with one image that was uploaded under it. */
export interface ImageName {
  readonly id: string;
  readonly name: string;
  readonly digest: string;
  /** `REPOSITORY@DIGEST`. */
  readonly pinnedReference: string;
}

export interface CatalogImage extends ImageName, Upload {
  readonly uploadedAt: string;
  readonly isConfirmed: boolean;
  /** Whether the tag points to this image. */
  readonly isCurrent: boolean;
}

export interface CatalogContent {
  /** By name, and the latest upload of each first. */
  readonly images: readonly CatalogImage[];
  /** Only deletions that a user has signed. */
  readonly deleted: readonly ImageName[];
}

type Signer = Pick<CallContext, "signIntent">;

/** The uploads and deletions in the mesh document. Any member can write there, so each needs a user's signature. */
export class ImageCatalog {
  readonly #now: () => number;
  readonly #records: Collection<ImageRecord>;
  readonly #mayUpload: SignatureCheck;
  readonly #mayDelete: SignatureCheck;

  constructor({ documents, now, signatures }: Pick<ImagesComponents, "documents" | "now" | "signatures">) {
    this.#now = now;
    this.#records = documents.mesh.collection(imagesCollection);
    this.#mayUpload = signatures.accepted({ verb: "create", resource: "images" });
    this.#mayDelete = signatures.accepted({ verb: "delete", resource: "images" });
  }

  async read(): Promise<CatalogContent> {
    const images: Omit<CatalogImage, "isCurrent">[] = [];
    const deleted: ImageName[] = [];
    for (const { signature, ...record } of this.#records.all()) {
      const named = imageName(record);
      // A copy under another key would outlive the deletion of the original.
      if (named === undefined || this.#records.get(named.id)?.signature !== signature) continue;
      const { changedAt, upload } = record;
      const digest = digestOf(record);
      if (upload === null) {
        // An upload also deletes the oldest images of its tag.
        const isSigned =
          (await this.#mayDelete(signature, digest)) || (await this.#mayUpload(signature, digest));
        if (isSigned) deleted.push(named);
      } else {
        const isConfirmed = await this.#mayUpload(signature, digest);
        images.push({ ...named, ...upload, uploadedAt: changedAt, isConfirmed });
      }
    }
    images.sort((a, b) => compare(a.name, b.name) || b.sequence - a.sequence || compare(a.digest, b.digest));
    const currentOf = (tag: string) => images.find(({ isConfirmed, name }) => isConfirmed && name === tag);
    return {
      images: images.map((image) => ({ ...image, isCurrent: currentOf(image.name) === image })),
      deleted,
    };
  }

  /** @throws MeshError PERMISSION_DENIED for a login that cannot sign */
  async requireSigner(signer: Signer): Promise<void> {
    await signer.signIntent(hash("sha256", "no container image"), SIGNED_FOR_MS);
  }

  /** Replaces the signatures of the uploads that this node has accepted, and changes nothing else. */
  async renew(signer: Signer): Promise<void> {
    for (const { id } of (await this.read()).images) {
      const stored = this.#records.get(id);
      if (!stored?.upload) continue;
      const { signature: earlier, ...record } = stored;
      if (!(await this.#mayUpload(earlier, digestOf(record)))) continue;
      const signature = await signer.signIntent(digestOf(record), SIGNED_FOR_MS);
      // It may have been deleted in the meantime.
      if (this.#records.get(id)?.signature === earlier) await this.#records.put(id, { ...record, signature });
    }
  }

  /** @param upload null deletes the image. @throws MeshError PERMISSION_DENIED for a login that cannot sign */
  async put({ digest, name }: Pick<ImageName, "digest" | "name">, upload: Upload | null, signer: Signer) {
    const record = { name, digest, changedAt: new Date(this.#now()).toISOString(), upload };
    const signature = await signer.signIntent(digestOf(record), SIGNED_FOR_MS);
    await this.#records.put(idOf(record), { ...record, signature });
    const deletions = this.#records.all().filter((other) => other.upload === null);
    for (const old of deletions.toSorted((a, b) => compare(b.changedAt, a.changedAt)).slice(KEPT_DELETIONS))
      await this.#records.delete(idOf(old));
  }
}

/** The confirmed image that a reference resolves to. */
export function resolveImage(
  images: readonly CatalogImage[],
  { name }: ImageReference,
): CatalogImage | undefined {
  return images.find(
    (image) =>
      image.isConfirmed && (image.pinnedReference === name || (image.isCurrent && image.name === name)),
  );
}

function imageName({ digest, name }: Pick<ImageRecord, "digest" | "name">): ImageName | undefined {
  const reference = parseImageReference(name);
  if (reference?.name !== name || reference.digest !== undefined) return undefined;
  return { id: idOf({ digest, name }), name, digest, pinnedReference: `${reference.repository}@${digest}` };
}

/** Hashed, because a name can be longer than a key. */
function idOf({ digest, name }: Pick<ImageRecord, "digest" | "name">): string {
  return hash("sha256", `${name}@${digest}`).slice(0, 32);
}

function digestOf(record: Omit<ImageRecord, "signature">): string {
  return hash("sha256", canonicalJson({ kind: "container image", ...record }));
}

/** Unlike `localeCompare`, gives the same order on every node. */
function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
