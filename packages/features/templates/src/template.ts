// What a template's record means.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { ReportedEdit } from "@pi-controller/feature/node-status";
import { parseJson } from "@pi-controller/schema";
import { type TemplateSpec, templateSpecSchema } from "./contract/index.ts";
import type { TemplateRecord } from "./records.ts";

const specs = new WeakMap<TemplateRecord, TemplateSpec | undefined>();

export function digestOf({ content, name, version }: Omit<TemplateRecord, "signature">): string {
  return hash("sha256", canonicalJson({ kind: "node template", name, version, content }));
}

/** How a node's report refers to it. */
export function stampOf(record: TemplateRecord): ReportedEdit {
  return { version: record.version, digest: digestOf(record) };
}

/** Undefined for a deletion, and for a template of a later release. */
export function specOf(record: TemplateRecord): TemplateSpec | undefined {
  if (!specs.has(record))
    specs.set(record, templateSpecSchema.safeParse(parseJson(record.content ?? "")).data);
  const spec = specs.get(record);
  return spec?.name === record.name ? spec : undefined;
}

/** Each of these rules is a device too, to which the other rules refer by its name. */
export function sequencesOf({ rules }: Pick<TemplateSpec, "rules">): string[] {
  return rules.filter((rule) => rule["kind"] === "sequence").map(({ name }) => name);
}
