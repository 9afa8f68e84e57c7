// Declares a kind of resource. Safe to import in a browser. The store is in packages/core/feature/src/resources.
import {
  type ErrorCode,
  type NodeId,
  passwordSchema,
  type Resource,
  sha256Schema,
  timestampSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import {
  type ChangeKind,
  type HttpBinding,
  type Named,
  type ProcedureDefinition,
  procedure,
  type Right,
} from "./procedure.ts";

const VERBS = ["list", "get", "set", "delete", "history", "undo"] as const;
export type ResourceVerb = (typeof VERBS)[number];

export const resourceRevisionSchema = z.object({
  /** Counts the changes. Concurrent ones can share a number. */
  revision: z.int(),
  revisionId: z.string(),
  changedAt: timestampSchema,
  changedBy: z.string(),
  /** `overruled`: a concurrent change won, so later revisions do not include this one. */
  state: z.enum(["current", "replaced", "overruled"]),
  /** Null if this revision was a deletion. */
  spec: z.record(z.string(), z.unknown()).nullable(),
});

const resourceHistorySchema = z.object({
  items: z.array(resourceRevisionSchema),
  initial: z
    .record(z.string(), z.unknown())
    .optional()
    .describe("What the first revision changed, for something that exists without one, as a node does"),
});
const undoShape = {
  to: z.string().min(1).max(32).optional().describe("The number or id of the revision to go back to"),
};

const passwordShape = { password: passwordSchema };

/** What decides the names and inputs of a kind's standard procedures. */
interface Variations {
  readonly names: Partial<Record<ResourceVerb, string>>;
  readonly needsPassword: boolean;
}

/** The part of a declaration for a setting that the mesh has only once. One right allows all changes. */
export function setting(read: Right, change: Right) {
  return { key: [], limit: 1, rights: { list: read, get: read, save: change, delete: change } } as const;
}

/** What the standard verbs need. `name` in a right stands for the resource's name. */
export type ResourceRights = Readonly<Record<"list" | "get" | "save" | "delete", Right>>;

type Details = Partial<Omit<ProcedureDefinition, "http" | "input" | "name" | "output">> & {
  readonly http?: Partial<HttpBinding>;
};

/** How a kind's section of the home file differs from the usual one, which has its specs. */
export interface FileForm<Spec> {
  /** The section's key. By default the kind, in camel case. */
  readonly section?: string;
  /**
   * Whether a file may save it, with no other check than the store's. By default, only a kind with the verb `set` allows that.
   * Of the others, a file only lists the keys.
   */
  readonly isWritable?: boolean;
  /** The fields that a file lists besides the key, if it cannot save the kind. */
  readonly lists?: readonly string[];
  /** False if `--prune` never deletes one, although a file saves it. */
  readonly isPruned?: false;
  /** Optional fields that a file leaves out, because they follow from others or have a command of their own. */
  readonly omits?: readonly string[];
  /** The fields of an item, if they are not those of the spec. They must include the key. */
  readonly schema?: z.ZodObject;
  /** Makes a spec of what `schema` has parsed. */
  toSpec?(this: void, item: never, before: Spec | undefined): Spec;
  fromSpec?(this: void, spec: Spec): object;
  /** The command that makes one if a file cannot, as when it needs a pairing or an upload. */
  readonly madeBy?: string;
}

export interface ResourceDeclaration<
  Kind extends string,
  Spec extends z.ZodObject,
  Shown extends z.ZodType,
  Key extends string,
  Verb extends ResourceVerb,
> {
  /** Such as `views`. It is signed, and names the procedures and the backup part, so it must never change. */
  readonly kind: Kind;
  /** Such as `view`. */
  readonly noun: string;
  /** The schema of the saved settings. Stored values are parsed again, so it must accept its own output. */
  readonly spec: Spec;
  /** Reads a stored spec, if that needs more tolerance than ignoring unknown fields at the top. */
  readonly stored?: z.ZodObject;
  /** A field of the spec that nobody can read back. A save that leaves it out keeps it, and null removes it if its schema allows that. */
  readonly secret?: keyof Spec["shape"] & string;
  /** What users read. By default, the spec. */
  readonly shown?: Shown;
  /** The fields that identify one, by default `name`. A setting that the mesh has only once has none. */
  readonly key?: readonly Key[];
  /** The most that a mesh can have. */
  readonly limit: number;
  /** By default `/api/v2/KIND`. The fields of the key follow it. */
  readonly path?: string;
  /** Its page in the web UI, by default `KIND`. */
  readonly page?: string;
  /** By default, the verbs `list`, `get`, `update` and `delete` of a resource called `KIND`. */
  readonly rights?: Partial<ResourceRights>;
  /** By default `configuration`. */
  readonly changes?: ChangeKind;
  /** By default all. A kind leaves one out if it has a procedure of its own for that. */
  readonly verbs?: readonly Verb[];
  /** Changes to the definitions of the standard procedures. */
  readonly details?: Partial<Record<ResourceVerb, Details>>;
  readonly file?: FileForm<z.output<Spec>>;
  /** Replaces each id of a node in a spec. Backups find a node's successor with it, and home files use names. */
  mapNodes?(this: void, spec: z.output<Spec>, replace: (node: NodeId) => NodeId): z.output<Spec>;
}

type Standard<Name extends string, Input extends z.ZodObject, Output extends z.ZodType> = ProcedureDefinition<
  Input,
  Output
> &
  Named<Name>;

export interface StandardProcedures<
  Kind extends string,
  Spec extends z.ZodObject,
  Shown extends z.ZodType,
  Key extends z.ZodRawShape,
  Varied extends Variations,
> {
  readonly list: Standard<
    NameOf<Kind, "list", Varied>,
    Strict<{}>,
    z.ZodObject<{ items: z.ZodArray<Shown> }>
  >;
  readonly get: Standard<NameOf<Kind, "get", Varied>, Strict<Key>, Shown>;
  readonly set: Standard<NameOf<Kind, "set", Varied>, Confirmed<Spec, Varied>, Shown>;
  readonly delete: Standard<NameOf<Kind, "delete", Varied>, Strict<Key>, z.ZodNull>;
  readonly history: Standard<NameOf<Kind, "history", Varied>, Strict<Key>, typeof resourceHistorySchema>;
  readonly undo: Standard<
    NameOf<Kind, "undo", Varied>,
    Confirmed<Strict<Key & typeof undoShape>, Varied>,
    typeof resourceRevisionSchema
  >;
}

type NameOf<Kind extends string, Verb extends ResourceVerb, Varied extends Variations> =
  Varied["names"] extends Readonly<Record<Verb, infer Name extends string>> ? Name : `${Kind}.${Verb}`;

type Confirmed<Input extends z.ZodObject, Varied extends Variations> = Varied["needsPassword"] extends true
  ? Strict<Input["shape"] & typeof passwordShape>
  : Input;

type Strict<Shape extends z.ZodRawShape> = z.ZodObject<Shape, z.core.$strict>;

/** A declared kind, as the store, `pictl` and the page read it. */
export interface ResourceKind<Spec extends object = object, Shown = unknown> {
  readonly kind: string;
  readonly noun: string;
  readonly spec: z.ZodObject & z.ZodType<Spec>;
  readonly stored?: z.ZodObject | undefined;
  /** The name of the secret field. A stored spec has `secretDigest` in its place. */
  readonly secret?: string | undefined;
  readonly shown: z.ZodType<Shown>;
  readonly key: readonly string[];
  readonly limit: number;
  readonly needsPassword?: boolean;
  readonly page: string;
  readonly rights: ResourceRights;
  readonly changes?: ChangeKind;
  readonly file?: FileForm<Spec>;
  readonly procedures: Partial<Record<ResourceVerb, ProcedureDefinition>>;
  mapNodes?(this: void, spec: Spec, replace: (node: NodeId) => NodeId): Spec;
  /** The name of a spec or of a procedure's input: the fields of its key, joined by slashes. Without a key, it is the kind. */
  nameOf(this: void, fields: object): string;
}

export type DefinedResource<
  Kind extends string,
  Spec extends z.ZodObject,
  Shown extends z.ZodType,
  Key extends keyof Spec["shape"] & string,
  Verb extends ResourceVerb,
  Varied extends Variations = { names: {}; needsPassword: false },
> = Omit<ResourceKind<z.output<Spec>, z.output<Shown>>, "procedures" | "spec"> & {
  readonly spec: Spec;
  readonly procedures: Pick<StandardProcedures<Kind, Spec, Shown, Pick<Spec["shape"], Key>, Varied>, Verb>;
};

/**
 * Declares something that people configure. The contract exports the result, which offers all of its `procedures`.
 *
 * @example defineResource({ kind: "notes", noun: "note", limit: 50, spec: z.strictObject({ name, text }) })
 */
export function defineResource<
  const Kind extends string,
  Spec extends z.ZodObject,
  Shown extends z.ZodType = z.ZodObject<Spec["shape"]>,
  const Key extends keyof Spec["shape"] & string = keyof Spec["shape"] & "name",
  const Verb extends ResourceVerb = ResourceVerb,
  const Names extends Variations["names"] = {},
  const NeedsPassword extends boolean = false,
>(
  declaration: ResourceDeclaration<Kind, Spec, Shown, Key, Verb> & {
    /** The names of procedures that are not `KIND.VERB`, because they were released. */
    readonly names?: Names;
    /** Whether saving, undoing and restoring take the user's password. Deleting does not. */
    readonly needsPassword?: NeedsPassword;
  },
): DefinedResource<Kind, Spec, Shown, Key, Verb, { names: Names; needsPassword: NeedsPassword }> {
  const { details, kind, page = kind, secret, spec, verbs = VERBS } = declaration;
  const key: readonly string[] = declaration.key ?? ["name"];
  const shown = declaration.shown ?? z.object(withoutField(spec.shape, secret));
  const rights = { ...defaultRights(kind, key), ...declaration.rights };
  const standard = standardDefinitions({ ...declaration, key, rights, shown });
  const nameFor = (verb: ResourceVerb): string => declaration.names?.[verb] ?? `${kind}.${verb}`;
  const has = (verb: ResourceVerb): boolean => verbs.some((each) => each === verb);
  const isUsual = has("get") && declaration.names?.set === undefined && details?.set?.http === undefined;
  const saves = {
    title: withArticle(declaration.noun, key),
    read: nameFor("get"),
    ...(has("delete") && { remove: nameFor("delete") }),
    isCreated: true,
  } as const;
  const procedures = verbs.map((verb) => {
    const { http, ...definition } = standard[verb]();
    const hidden = secret !== undefined && verb === "set" && { idempotency: "none" as const };
    const changed = {
      ...definition,
      ...hidden,
      ...(verb === "set" && isUsual && { saves }),
      ...details?.[verb],
      http: { ...http, ...details?.[verb]?.http },
    };
    return [verb, procedure({ ...changed, name: nameFor(verb) })];
  });
  const nameOf = (fields: object): string =>
    key.length === 0 ? kind : key.map((field) => String(Reflect.get(fields, field))).join("/");
  const defined = {
    ...declaration,
    ...(secret !== undefined && { stored: withSecretDigest(declaration.stored ?? spec, secret) }),
    key,
    page,
    rights,
    shown,
    nameOf,
    procedures: Object.fromEntries(procedures),
  };
  return defined as never;
}

function withArticle(noun: string, key: readonly string[]): string {
  return `${key.length === 0 ? "the" : /^[aeiou]/.test(noun) ? "an" : "a"} ${noun}`;
}

function withoutField(shape: z.ZodRawShape, field: string | undefined): z.ZodRawShape {
  return Object.fromEntries(Object.entries(shape).filter(([each]) => each !== field));
}

function withSecretDigest({ shape }: z.ZodObject, secret: string): z.ZodObject {
  return z.object({ ...withoutField(shape, secret), secretDigest: sha256Schema.nullish() });
}

function defaultRights(resource: Resource, [field, ...more]: readonly string[]): ResourceRights {
  const byName = field !== undefined && more.length === 0 ? { name: field } : {};
  return {
    list: { verb: "list", resource },
    get: { verb: "get", resource, ...byName },
    save: { verb: "update", resource, ...byName },
    delete: { verb: "delete", resource, ...byName },
  };
}

/** The fields of the key, each with a description for the help. */
export function keyShapeOf({
  key,
  noun,
  spec,
}: Pick<ResourceKind, "key" | "noun"> & { readonly spec: z.ZodObject }): z.ZodRawShape {
  return Object.fromEntries(
    key.map((field) => {
      const schema = spec.shape[field] as z.ZodType;
      return [field, schema.description === undefined ? schema.describe(`The ${noun}'s ${field}`) : schema];
    }),
  );
}

type Definition = Omit<ProcedureDefinition, "effect" | "name"> & { readonly http: HttpBinding };

/** Functions, because each schema takes memory in an idle peer. */
function standardDefinitions({
  changes = "configuration",
  key,
  kind,
  needsPassword = false,
  noun,
  path = `/api/v2/${kind}`,
  rights,
  shown,
  spec,
}: Pick<ResourceKind, "key" | "kind" | "needsPassword" | "noun" | "rights" | "shown"> & {
  readonly changes?: ChangeKind;
  readonly path?: string;
  readonly spec: z.ZodObject;
}): Record<ResourceVerb, () => Definition> {
  const keyShape = keyShapeOf({ key, noun, spec });
  const input = z.strictObject(keyShape);
  const own = [path, ...key.map((field) => `{${field}}`)].join("/");
  const one = withArticle(noun, key);
  const change = { changes, isRevised: true, right: rights.save } as const;
  const confirmed = (fields: z.ZodObject) =>
    needsPassword ? { input: fields.extend(passwordShape), isUntimed: true as const } : { input: fields };
  // A setting can be read and deleted while it is not set.
  const unlessSetting = (...codes: ErrorCode[]) => (key.length === 0 ? [] : codes);
  return {
    list: () => ({
      summary: `List the ${noun}s`,
      input: z.strictObject({}),
      output: z.object({ items: z.array(shown) }),
      right: rights.list,
      http: { method: "GET", path },
    }),
    get: () => ({
      summary: `Show ${one}`,
      input,
      output: shown,
      right: rights.get,
      isRevised: true,
      errors: unlessSetting("NOT_FOUND"),
      http: { method: "GET", path: own },
    }),
    set: () => ({
      ...change,
      summary: key.length === 0 ? `Set ${one}` : `Create or replace ${one}`,
      ...confirmed(spec),
      output: shown,
      errors: unlessSetting("RESOURCE_EXHAUSTED"),
      http: { method: "PUT", path: own },
    }),
    delete: () => ({
      ...change,
      summary: `Delete ${one}`,
      input,
      output: z.null(),
      right: rights.delete,
      errors: unlessSetting("NOT_FOUND", "FAILED_PRECONDITION"),
      http: { method: "DELETE", path: own },
    }),
    history: () => ({
      summary: `List the latest revisions of ${one}, newest first`,
      input,
      output: resourceHistorySchema,
      right: rights.get,
      errors: ["NOT_FOUND"],
      http: { method: "GET", path: `${own}/history` },
    }),
    undo: () => ({
      ...change,
      summary: `Undo the last change of ${one}, or go back to an earlier revision`,
      description: "The earlier state is stored as a new revision, so a second undo reverts the first.",
      ...confirmed(z.strictObject({ ...keyShape, ...undoShape })),
      output: resourceRevisionSchema,
      returns: "The new revision",
      errors: ["NOT_FOUND", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
      http: { method: "POST", path: `${own}/undo` },
    }),
  };
}
