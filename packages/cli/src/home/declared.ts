// The sections that follow from the declarations of resources.
import { isDeepStrictEqual } from "node:util";
import { askPassword, type Caller, plainText } from "@pi-controller/cli-kit";
import { kinds } from "@pi-controller/client/kinds";
import { jobResource } from "@pi-controller/jobs/contract";
import {
  meshLocation,
  meshTimeZone,
  type NodeNaming,
  nodeNaming,
  otherZonesText,
  setTimeZone,
} from "@pi-controller/nodes/contract";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import {
  accessOf,
  fileProcedures,
  itemSchemaOf,
  secretVariableOf,
} from "@pi-controller/procedures/resource-file";
import { ruleResource } from "@pi-controller/rules/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import { nodeTemplates } from "@pi-controller/templates/contract";
import { type ViewSpec, views as viewsKind } from "@pi-controller/views/contract";
import * as z from "zod";
import { ifAllowed } from "../if-answered.ts";
import { changesBetween } from "../output/changes.ts";
import type { Item, Section } from "./section.ts";

type Fields = Readonly<Record<string, unknown>>;

/** A resource of a declared kind. Its name is its key, which may be several fields or none. */
export interface DeclaredItem<Spec = Fields> extends Item {
  readonly fields: Spec;
  /** Only an item of the mesh has one. */
  readonly revision?: string;
  /** Set by a preview if the save erases the stored secret. */
  readonly losesSecret?: boolean;
}

/** Their checks need the devices as they will be after the plan. */
export const views = sectionOf(viewsKind) as unknown as Section<DeclaredItem<ViewSpec>>;

/** Plans end up in the logs of CI systems, so they leave out the coordinates. */
export const location: Section<DeclaredItem> = { ...sectionOf(meshLocation), details: () => [] };

/** @returns undefined if the mesh has none, or the user may not see it */
export async function locationInMesh(mesh: Caller): Promise<string | undefined> {
  return locationOf((await location.load(mesh))[0]);
}

export function locationOf(item: DeclaredItem | undefined): string | undefined {
  return item?.fields["location"] as string | undefined;
}

export const timeZone: Section<DeclaredItem> = {
  ...sectionOf(meshTimeZone),
  // Only this procedure tells which schedules and rules have stayed behind, because they belong to other users.
  async save(mesh, wanted, before, { terminal }) {
    const { inOtherZones } = await mesh.call(setTimeZone, meshTimeZone.spec.parse(wanted.fields));
    const former = before?.fields["timeZone"] ?? "UTC";
    const text = otherZonesText(inOtherZones.filter((each) => each.timeZone === former));
    if (text !== null) terminal.note(`${plainText(text)}\n`);
  },
};

const { limit: _limit, ...byId } = sectionOf(nodeNaming) as unknown as Section<DeclaredItem<NodeNaming>>;
const { id: _id, ...naming } = byId.schema.shape;

/** A file calls a node's key `name`, and has the node's name there. */
export const nodes: Section<DeclaredItem<NodeNaming>> = {
  ...byId,
  schema: z.strictObject({ name: nodeIdSchema.describe("A node of the mesh"), ...naming }),
  keyFields: ["name"],
  read: ({ name, ...rest }: NodeNaming & Item) => ({ name, fields: { ...rest, id: name } }),
  write: ({ fields: { id, ...rest } }, nodeNames) => ({ name: nodeNames.get(id) ?? id, ...rest }),
  isExported: ({ fields }) => fields.displayName !== undefined || Object.keys(fields.labels).length > 0,
  satisfies: ({ fields }, wanted) => isDeepStrictEqual(fields, { ...fields, ...wanted.fields }),
};

/** The sections of all other kinds, in order of their keys. */
export const declaredSections: readonly Section[] = kinds
  .filter(
    ({ kind }) =>
      ![viewsKind, jobResource, ruleResource, meshLocation, meshTimeZone, nodeNaming, nodeTemplates].some(
        (each) => each.kind === kind,
      ),
  )
  .map(sectionOf)
  .toSorted((one, other) => one.key.localeCompare(other.key, "en"));

export function sectionKeyOf({ file, kind }: ResourceKind): string {
  return file?.section ?? kind.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}

function sectionOf(kind: ResourceKind): Section<DeclaredItem> {
  const { file, key, limit, mapNodes, needsPassword, noun, rights, secret } = kind;
  const { list, preview, remove, save } = fileProcedures(kind);
  const itemOf = (fields: Fields): DeclaredItem => ({
    name: key.length === 0 ? "" : kind.nameOf(fields),
    fields,
  });
  const keyOf = ({ fields }: DeclaredItem) => Object.fromEntries(key.map((field) => [field, fields[field]]));
  const variableOf = ({ name }: Item): string => secretVariableOf(noun, name);
  const requestOf = (item: DeclaredItem, before: DeclaredItem | undefined, env: NodeJS.ProcessEnv) => ({
    ...keyOf(item),
    item: item.fields,
    revision: before?.revision ?? "none",
    ...(secret !== undefined && { secret: env[variableOf(item)] }),
  });
  return {
    key: sectionKeyOf(kind),
    noun,
    limit,
    schema: itemSchemaOf(kind),
    keyFields: key,
    // As it is sent, without undefined fields.
    read: (fields) => itemOf(JSON.parse(JSON.stringify(fields)) as Fields),
    write: ({ fields }, nodeNames) => mapNodes?.(fields, (id) => nodeNames.get(id) ?? id) ?? fields,
    satisfies: (stored, wanted) => isDeepStrictEqual(stored.fields, wanted.fields),
    details: (item, before, env) => [
      // A setting has no name that would tell what it is set to.
      ...(before !== undefined || key.length === 0 ? changesBetween(before?.fields ?? {}, item.fields) : []),
      ...(secret !== undefined && env[variableOf(item)] ? [`${secret}: from ${variableOf(item)}`] : []),
      ...(item.losesSecret === true ? [`${secret}: removed`] : []),
    ],
    accessFor: (verb, { fields }) => accessOf(verb === "delete" ? rights.delete : rights.save, fields),
    ...(needsPassword && { needsPassword: ["saves"] }),
    obstacle(item, before, env) {
      if (save === undefined)
        return file?.madeBy === undefined ? "Use its own commands" : `Run: ${file.madeBy}`;
      const lacksSecret = before === undefined && needsSecret(kind) && !env[variableOf(item)];
      return lacksSecret ? `Put its ${secret} in ${variableOf(item)}` : undefined;
    },
    async load(mesh) {
      // A login may be limited to the other sections.
      const { items = [] } = (await ifAllowed(mesh.call(list, {}))) ?? {};
      return items.map(({ item, revision }) => ({ ...itemOf(item), revision }));
    },
    ...(preview && {
      async preview(mesh, item, before, env) {
        const { item: fields, losesSecret } = await mesh.call(preview, requestOf(item, before, env));
        return { ...itemOf(fields), losesSecret };
      },
    }),
    ...(save && {
      async save(mesh, item, before, environment) {
        const password = needsPassword && { password: await askPassword(environment) };
        const { warnings } = await mesh.call(save, {
          ...requestOf(item, before, environment.env),
          ...password,
        });
        for (const warning of warnings)
          environment.terminal.note(`${plainText(`Warning: ${noun} ${item.name}: ${warning}.`)}\n`);
      },
    }),
    ...(remove && {
      remove: (mesh, item) => mesh.call(remove, { ...keyOf(item), revision: item.revision ?? "none" }),
    }),
  };
}

function needsSecret({ secret, spec }: ResourceKind): boolean {
  return secret !== undefined && !z.safeParse(spec.shape[secret] as z.ZodType, null).success;
}
