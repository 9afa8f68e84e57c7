import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import {
  SignedCollection,
  type SignedCollectionComponents,
  type SignedValues,
} from "@pi-controller/feature/signed-collection";
import { parseImageReference } from "@pi-controller/kube/images";
import type { Access } from "@pi-controller/schema";
import { deleteImage } from "./contract/index.ts";
import { type ImageRecord, imagesCollection, statusCollection } from "./records.ts";

const MAY_UPLOAD: Access = { verb: "create", resource: "images" };
const MAY_DELETE: Access = { verb: "delete", resource: "images" };

/** A tag together with one image that was uploaded under it. */
export interface ImageName {
  readonly id: string;
  readonly name: string;
  readonly digest: string;
  /** `REPOSITORY@DIGEST`. */
  readonly pinnedReference: string;
}

/** An upload or a deletion. */
export type ImageChange = ImageName & Pick<ImageRecord, "changedAt" | "exposedPorts" | "upload">;
export type SignedImages = SignedCollection<ImageRecord, ImageChange>;

export function createSignedImages(
  components: SignedCollectionComponents & Pick<FeatureContext, "calls" | "documents" | "nodes">,
): SignedImages {
  const { calls, documents, nodes } = components;
  const isOnAnyNode = (id: string) =>
    nodes.all().some((node) => documents.node(node).collection(statusCollection).get(id) !== undefined);
  return new SignedCollection(components, {
    kind: "image",
    collection: imagesCollection,
    whenLapsed: "persists",
    digestOf: ({ exposedPorts: _unsigned, ...record }) =>
      hash("sha256", canonicalJson({ kind: "container image", ...record })),
    parse,
    keyOf: ({ id }) => id,
    // An upload also deletes the oldest images of its tag.
    rightsOf: ({ upload }) => (upload === null ? { anyOf: [MAY_DELETE, MAY_UPLOAD] } : [MAY_UPLOAD]),
    describe({ digest, name, upload }) {
      const image = `${name} (${digest.slice(0, 19)})`;
      return upload === null ? `Deletion of the image ${image}` : `Image ${image}`;
    },
    removerOf(change, all) {
      const name = change.upload === null ? undefined : uniqueReference(change, all);
      return name === undefined ? undefined : (call) => calls.call(deleteImage, { name, force: false }, call);
    },
    isObsolete: ({ id, upload }) => upload === null && !isOnAnyNode(id),
  });
}

/** Hashed, because a name can be longer than a key. */
export function idOf({ digest, name }: Pick<ImageRecord, "digest" | "name">): string {
  return hash("sha256", `${name}@${digest}`).slice(0, 32);
}

function parse({ changedAt, digest, exposedPorts, name, upload }: ImageRecord): ImageChange | undefined {
  const reference = parseImageReference(name);
  if (reference?.name !== name || reference.digest !== undefined) return undefined;
  const pinnedReference = `${reference.repository}@${digest}`;
  return { id: idOf({ digest, name }), name, digest, pinnedReference, changedAt, exposedPorts, upload };
}

/** A reference that matches no other upload. A tag can have several images, and an image several tags. */
function uniqueReference(
  image: ImageName,
  { ignored, inEffect }: SignedValues<ImageChange>,
): string | undefined {
  const others = [...inEffect, ...ignored].filter(({ id, upload }) => upload !== null && id !== image.id);
  return [image.pinnedReference, image.name].find(
    (reference) => !others.some(({ name, pinnedReference }) => [name, pinnedReference].includes(reference)),
  );
}
