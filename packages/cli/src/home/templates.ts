import { isDeepStrictEqual } from "node:util";
import type { Caller } from "@pi-controller/cli-kit";
import { createDevice } from "@pi-controller/devices/contract";
import { ruleRequestSchema } from "@pi-controller/rules/contract";
import {
  deleteTemplate,
  droppedEntries,
  ENTRY_KINDS,
  type Entry,
  listTemplates,
  selectorText,
  setTemplate,
  type Template,
  type TemplateSpec,
  templateSpecSchema,
} from "@pi-controller/templates/contract";
import * as z from "zod";
import { ifAllowed } from "../if-answered.ts";
import type { Section } from "./section.ts";

export const templateDeviceSchema = createDevice.input.omit({
  allowPending: true,
  node: true,
  secrets: true,
});

export const templates: Section<TemplateSpec> = {
  key: "templates",
  noun: "template",
  schema: templateSpecSchema.extend({
    devices: z.array(templateDeviceSchema).default([]).describe("Its devices, without `node`"),
    rules: z.array(ruleRequestSchema).default([]).describe("Its rules, which set only its devices"),
  }),
  load: async (mesh) =>
    (await templatesOf(mesh))
      .filter(({ isDeleted }) => isDeleted === undefined)
      .map(({ devices, jobNodes, labels, name, rules }) => ({
        name,
        labels,
        devices,
        rules,
        ...(jobNodes && { jobNodes }),
      })),
  unfinished: async (mesh) =>
    (await templatesOf(mesh))
      .filter(({ nodes }) => nodes.some(({ state }) => state === "unsigned"))
      .map(({ name }) => name),
  details: changeLines,
  save: (mesh, spec, before) => mesh.call(setTemplate, requestFor(spec, before)),
  remove: (mesh, { name }) => mesh.call(deleteTemplate, { name }),
};

/** It allows deletions only if the plan has shown some. */
export function requestFor(
  spec: TemplateSpec,
  before: TemplateSpec | undefined,
): TemplateSpec & { readonly prune: boolean } {
  return { ...spec, prune: droppedEntries(before, spec).length > 0 };
}

/** Entries are matched by name, because their positions mean nothing. */
function changeLines(spec: TemplateSpec, before: TemplateSpec | undefined): string[] {
  const isRelabelled = before !== undefined && !isDeepStrictEqual(before.labels, spec.labels);
  const hasOtherJobNodes = !isDeepStrictEqual(before?.jobNodes, spec.jobNodes);
  return [
    ...(isRelabelled ? [`labels: ${selectorText(before.labels)} -> ${selectorText(spec.labels)}`] : []),
    ...(hasOtherJobNodes ? [`jobNodes: ${valueText(before?.jobNodes)} -> ${valueText(spec.jobNodes)}`] : []),
    ...ENTRY_KINDS.flatMap(([kind, noun]) => entryLines(noun, before?.[kind] ?? [], spec[kind])),
  ];
}

function entryLines(noun: string, before: readonly Entry[], after: readonly Entry[]): string[] {
  return [...new Set([...before, ...after].map(({ name }) => name))].flatMap((name) => {
    const [old, wanted] = [before, after].map((entries) => entries.find((each) => each.name === name));
    if (old === undefined) return `add ${noun} ${name}`;
    if (wanted === undefined) return `remove ${noun} ${name}`;
    return Object.keys({ ...old, ...wanted })
      .filter((key) => !isDeepStrictEqual(old[key], wanted[key]))
      .map((key) => `${noun} ${name}: ${key}: ${valueText(old[key])} -> ${valueText(wanted[key])}`);
  });
}

/** On one line, much as a file has it. */
function valueText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(valueText).join(", ")}]`;
  if (value === undefined || value === null) return "(none)";
  if (typeof value !== "object") return typeof value === "string" ? value : JSON.stringify(value);
  const fields = Object.entries(value).map(([key, each]) => `${key}: ${valueText(each)}`);
  return `{${fields.join(", ")}}`;
}

/** @returns none if the user may not list them */
export async function templatesOf(mesh: Caller): Promise<readonly Template[]> {
  return (await ifAllowed(mesh.call(listTemplates, {})))?.items ?? [];
}

/** The names of the devices or rules that templates have made. */
export async function instancesOf(mesh: Caller, kind: "devices" | "rules"): Promise<string[]> {
  return (await templatesOf(mesh)).flatMap(({ nodes }) => nodes.flatMap((node) => node[kind]));
}
