import { MAX_REQUEST_BYTES } from "@pi-controller/mesh";
import { MeshError, type NodeId } from "@pi-controller/schema";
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
  readonly buckets: Buckets;
  /** Whether a node's document is left out of comparisons. */
  readonly isHidden: (node: NodeId) => boolean;
  /** Called with the generation of this node's document that the asking peer has. */
  readonly onOwnGuid: (guid: string) => void;
}

/**
 * Answers another peer's sync request from the stored documents.
 *
 * @throws MeshError INVALID_ARGUMENT, RESOURCE_EXHAUSTED
 */
export async function answerSync(components: Components, payload: Uint8Array): Promise<Uint8Array> {
  const { set, buckets, isHidden, onOwnGuid } = components;
  const { header, parts } = decodeFrame(syncRequestSchema, payload);
  if (header.kind === "fetch") return compressFrame(answerFetch(components, header.documents, parts));
  if (header.yourGuid !== undefined) onOwnGuid(header.yourGuid);
  const holdings = buckets.differing(header.buckets).filter(({ node }) => !isHidden(node));
  const meshDiffers = set.mesh.document.digest() !== header.mesh;
  const meshChecksum = meshDiffers ? undefined : set.mesh.document.checksum();
  return encodeFrame({ meshDiffers, meshChecksum, holdings }, []);
}

function answerFetch(
  { set }: Components,
  names: readonly DocumentName[],
  stateVectors: readonly Uint8Array[],
): Uint8Array {
  if (names.length !== stateVectors.length) throw invalidMessage("expected one state vector per document");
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
    throw new MeshError("RESOURCE_EXHAUSTED", "The document is too large for one response");
  }
  return answer;
}

function encodeDifference(document: SharedDocument, stateVector: Uint8Array): Uint8Array {
  try {
    return document.encode(stateVector.length === 0 ? undefined : stateVector);
  } catch (error) {
    throw invalidMessage("bad state vector", error);
  }
}
