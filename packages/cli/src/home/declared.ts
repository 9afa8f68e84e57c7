// The sections that follow from the declarations of resources.
import { isDeepStrictEqual } from "node:util";
import { askPassword, type Caller, plainText } from "@pi-controller/cli-kit";
import { kinds } from "@pi-controller/client/kinds";
import { meshLocation } from "@pi-controller/nodes/contract";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import { accessOf, fileProcedures, itemSchemaOf } from "@pi-controller/procedures/resource-file";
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

/** The sections of all other kinds, in order of their keys. */
export const declaredSections: readonly Section[] = kinds
  .filter(({ kind }) => kind !== viewsKind.kind && kind !== meshLocation.kind)
  .map(sectionOf)
  .toSorted((one, other) => one.key.localeCompare(other.key, "en"));

export function sectionKeyOf({ file, kind }: ResourceKind): string {
  return file?.section ?? kind.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}

function sectionOf(kind: ResourceKind): Section<DeclaredItem> {
  const { file, key, limit, mapNodes, needsPassword, noun, rights } = kind;
  const { list, remove, save } = fileProcedures(kind);
  const itemOf = (fields: Fields): DeclaredItem => ({
    name: key.length === 0 ? "" : kind.nameOf(fields),
    fields,
  });
  const keyOf = ({ fields }: DeclaredItem) => Object.fromEntries(key.map((field) => [field, fields[field]]));
  const requestOf = (item: DeclaredItem, before: DeclaredItem | undefined) => ({
    ...keyOf(item),
    item: item.fields,
    revision: before?.revision ?? "none",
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
    details: ({ fields }, before) => (before === undefined ? [] : changesBetween(before.fields, fields)),
    accessFor: (verb, { fields }) => accessOf(verb === "delete" ? rights.delete : rights.save, fields),
    ...(needsPassword && { needsPassword: ["saves"] }),
    obstacle(_item, before) {
      if (save !== undefined && (before !== undefined || !needsSecret(kind))) return undefined;
      return file?.madeBy === undefined ? "Use its own commands" : `Run: ${file.madeBy}`;
    },
    async load(mesh) {
      // A login may be limited to the other sections.
      const { items = [] } = (await ifAllowed(mesh.call(list, {}))) ?? {};
      return items.map(({ item, revision }) => ({ ...itemOf(item), revision }));
    },
    ...(save && {
      preview: async (mesh, item, before) =>
        itemOf((await mesh.call(save, { ...requestOf(item, before), dryRun: true })).item),
    }),
    async save(mesh, item, before, environment) {
      const password = needsPassword && { password: await askPassword(environment) };
      const { warnings = [] } =
        (save && (await mesh.call(save, { ...requestOf(item, before), ...password }))) ?? {};
      for (const warning of warnings)
        environment.terminal.note(`${plainText(`Warning: ${noun} ${item.name}: ${warning}.`)}\n`);
    },
    ...(remove && {
      remove: (mesh, item) => mesh.call(remove, { ...keyOf(item), revision: item.revision ?? "none" }),
    }),
  };
}

function needsSecret({ secret, spec }: ResourceKind): boolean {
  return secret !== undefined && !z.safeParse(spec.shape[secret] as z.ZodType, null).success;
}
