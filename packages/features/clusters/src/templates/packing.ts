// The stored form of a template's contents.
import { isDeepStrictEqual } from "node:util";
import { gunzipSync } from "node:zlib";
import { gzipInTurns } from "@pi-controller/runtime/turns";
import { MAX_TEMPLATE_BYTES } from "../contract/index.ts";
import { HIDDEN, withoutSecrets } from "./read-registries.ts";
import { type Template, templateSchema } from "./template.ts";

/** Compresses a template into base64. */
export async function pack(template: Template): Promise<string> {
  return (await gzipInTurns(Buffer.from(JSON.stringify(template)))).toString("base64");
}

export function unpack(packed: string): Template {
  const json = gunzipSync(Buffer.from(packed, "base64"), { maxOutputLength: 8 * MAX_TEMPLATE_BYTES });
  return templateSchema.parse(JSON.parse(json.toString()));
}

/** Leaves out passwords, and the text of each manifest that has a Secret. */
export function redacted(template: Template): Template {
  const manifests = template.manifests.map((each) => (each.hasSecrets ? { ...each, text: "" } : each));
  return { ...template, registries: withoutSecrets(template.registries, HIDDEN), manifests };
}

export function hasSecrets(template: Template): boolean {
  return !isDeepStrictEqual(template, redacted(template));
}
