import { MAX_REQUEST_BYTES } from "@pi-controller/mesh";
import { MeshError } from "@pi-controller/schema";
import type { Author } from "../author.ts";
import type { SharedDocument } from "../content/shared-document.ts";
import type { DocumentSet } from "../document-set.ts";
import type { Buckets } from "./buckets.ts";
import { compressFrame } from "./compression.ts";
import {
  type DocumentName,
  decodeFrame,
  encodeFrame,
  FETCH_BUDGET_BYTES,
  invalidMessage,
  syncRequestSchema,
} from "./messages.ts";

interface Components {
  readonly set: DocumentSet;
  readonly author: Author;
  readonly buckets: Buckets;
}

/**
 * Answers another peer's sync request from the stored documents.
 *
 * @throws MeshError INVALID_ARGUMENT, RESOURCE_EXHAUSTED, UNAVAILABLE
 */
export function answerSync(components: Components, payload: Uint8Array): Uint8Array {
  const { set, author, buckets } = components;
  const { header, parts } = decodeFrame(syncRequestSchema, payload);
  if (header.kind === "fetch") {
    const answer = answerFetch(components, header.documents, parts);
    return header.gzip === true ? compressFrame(answer) : answer;
  }
  refuseWhileUncertain(author);
  const holdings = buckets.differing(header.buckets);
  const meshDiffers = set.mesh.document.digest() !== header.mesh;
  const meshChecksum = meshDiffers ? undefined : set.mesh.document.checksum();
  return encodeFrame({ meshDiffers, meshChecksum, holdings }, []);
}

function answerFetch(
  { set, author }: Components,
  names: readonly DocumentName[],
  stateVectors: readonly Uint8Array[],
): Uint8Array {
  if (names.length !== stateVectors.length) throw invalidMessage("expected one state vector a document");
  // A peer that is only checking asks for the whole mesh document or for its own. Any other peer stores the
  // result.
  const isToBeKept = (name: DocumentName, index: number) =>
    name.kind === "mesh" ? stateVectors[index]?.length !== 0 : name.node === author.self;
  // This peer may have started writing since the comparison.
  if (names.some(isToBeKept)) refuseWhileUncertain(author);
  const held: boolean[] = [];
  const updates: Uint8Array[] = [];
  let bytes = 0;
  for (const [index, name] of names.entries()) {
    const document = set.find(name);
    if (document !== undefined) {
      const update = encodeDifference(document, stateVectors[index] as Uint8Array);
      if (held.length > 0 && bytes + update.length > FETCH_BUDGET_BYTES) break;
      bytes += update.length;
      updates.push(update);
    }
    held.push(document !== undefined);
  }
  const answer = encodeFrame({ held }, updates);
  if (answer.length > MAX_REQUEST_BYTES) {
    throw new MeshError("RESOURCE_EXHAUSTED", "The document is too large for one answer");
  }
  return answer;
}

/** While this peer's writes are uncertain, others may inspect them but not store them. */
function refuseWhileUncertain({ isUncertain }: Author): void {
  if (!isUncertain) return;
  throw new MeshError("UNAVAILABLE", "This peer has yet to see whether its disk has lost anything");
}

function encodeDifference(document: SharedDocument, stateVector: Uint8Array): Uint8Array {
  try {
    return document.encode(stateVector.length === 0 ? undefined : stateVector);
  } catch (error) {
    throw invalidMessage("bad state vector", error);
  }
}
