import { type Caller, plainText } from "@pi-controller/cli-kit";
import { createDevice } from "@pi-controller/devices/contract";
import { ruleRequestSchema } from "@pi-controller/rules/contract";
import { MeshError } from "@pi-controller/schema";
import {
  deleteTemplate,
  listTemplates,
  setTemplate,
  type Template,
  type TemplateSpec,
  templateSpecSchema,
} from "@pi-controller/templates/contract";
import * as z from "zod";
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
      .map(({ devices, labels, name, rules }) => ({ name, labels, devices, rules })),
  unfinished: async (mesh) =>
    (await templatesOf(mesh))
      .filter(({ nodes }) => nodes.some(({ state }) => state === "unsigned"))
      .map(({ name }) => name),
  save: (mesh, spec) => mesh.call(setTemplate, spec),
  remove: (mesh, name) => mesh.call(deleteTemplate, { name }),
};

/** Names the nodes of each template that the plan saves, because saving it signs their labels. */
export async function templateNodesText(
  mesh: Caller,
  plan: {
    readonly saves: readonly { readonly spec: TemplateSpec }[];
    readonly deletions: readonly unknown[];
  },
): Promise<string> {
  const unlessRoomIsMade = (error: unknown): undefined => {
    const isFull = error instanceof MeshError && error.code === "RESOURCE_EXHAUSTED";
    if (!isFull || plan.deletions.length === 0) throw error;
  };
  const lines: string[] = [];
  for (const { spec } of plan.saves) {
    // Its entries may read devices that the plan has yet to create.
    const request = { name: spec.name, labels: spec.labels, dryRun: true };
    const { nodes } = (await mesh.call(setTemplate, request).catch(unlessRoomIsMade)) ?? {};
    if (nodes === undefined) continue;
    const names = nodes.map(({ confirms, name }) =>
      confirms === undefined ? name : `${name} (unsigned, you confirm ${confirms.join(", ")})`,
    );
    lines.push(`Nodes of template ${spec.name}, by their present labels: ${names.join(", ") || "none"}`);
  }
  return lines.map((line) => `${plainText(line)}\n`).join("");
}

/** @returns none if the node runs a release without templates, or the user may not list them */
export async function templatesOf(mesh: Caller): Promise<readonly Template[]> {
  try {
    return (await mesh.call(listTemplates, {})).items;
  } catch (error) {
    if (
      error instanceof MeshError &&
      ["NOT_FOUND", "PERMISSION_DENIED", "UNIMPLEMENTED"].includes(error.code)
    )
      return [];
    throw error;
  }
}

/** The names of the devices or rules that templates have made. */
export async function instancesOf(mesh: Caller, kind: "devices" | "rules"): Promise<string[]> {
  return (await templatesOf(mesh)).flatMap(({ nodes }) => nodes.flatMap((node) => node[kind]));
}
