// The stored form of a template's contents, and their hashes.
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { gunzipSync } from "node:zlib";
import { gzipInTurns } from "@pi-controller/runtime/turns";
import { MAX_TEMPLATE_BYTES } from "../contract/index.ts";
import type { PackedRevision } from "../records.ts";
import { HIDDEN, withoutSecrets } from "./read-registries.ts";
import { type Template, templateSchema } from "./template.ts";

/** Unpacking is slow, and every request for a template needs the answer. */
const secrecy = new WeakMap<readonly PackedRevision[], boolean>();

/** Compresses a template into base64. */
export async function pack(template: Template): Promise<string> {
  return (await gzipInTurns(Buffer.from(JSON.stringify(template)))).toString("base64");
}

export function unpack(packed: string): Template {
  const json = gunzipSync(Buffer.from(packed, "base64"), { maxOutputLength: 8 * MAX_TEMPLATE_BYTES });
  return templateSchema.parse(JSON.parse(json.toString()));
}

/** The salt keeps readers of the mesh document from testing guesses of a password. */
export function revisionOf({ packed, salt }: PackedRevision): string {
  return hash("sha256", JSON.stringify([salt, packed]));
}

export function digestOfSecret(revisions: readonly PackedRevision[]): string {
  return hash("sha256", revisions.map(revisionOf).join());
}

/** Leaves out passwords, and the text of each manifest that has a Secret. */
export function redacted(template: Template): Template {
  const manifests = template.manifests.map((each) => (each.hasSecrets ? { ...each, text: "" } : each));
  return { ...template, registries: withoutSecrets(template.registries, HIDDEN), manifests };
}

export function hasSecrets(revisions: readonly PackedRevision[]): boolean {
  const isSecret = (template: Template) => !isDeepStrictEqual(template, redacted(template));
  const result = secrecy.get(revisions) ?? revisions.some(({ packed }) => isSecret(unpack(packed)));
  secrecy.set(revisions, result);
  return result;
}
