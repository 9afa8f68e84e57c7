import { Readable } from "node:stream";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { cookieNames } from "../access/cookies.ts";

/** The name of the session cookie is the only part of a document that differs between nodes. */
export const COOKIE_PLACEHOLDER = "__Host-session-NODE";

/** Fills in a built document, without parsing its megabytes. @throws MeshError UNIMPLEMENTED if there is none */
export function servedDocument(built: Buffer | undefined, node: NodeId): Readable {
  if (built === undefined) throw new MeshError("UNIMPLEMENTED", "This peer has no OpenAPI document");
  const at = built.lastIndexOf(COOKIE_PLACEHOLDER);
  if (at === -1) return Readable.from([built]);
  const cookie = Buffer.from(cookieNames(node, true).session);
  return Readable.from([built.subarray(0, at), cookie, built.subarray(at + COOKIE_PLACEHOLDER.length)]);
}
