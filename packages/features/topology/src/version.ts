import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";

/** A short hash of JSON data. Every peer gives equal data the same version, without having to agree on a counter. */
export function versionOf(data: unknown): string {
  return hash("sha256", canonicalJson(data)).slice(0, 16);
}
