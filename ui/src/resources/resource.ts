// What a kind tells the resource page about itself.
import type { CallOptions } from "@pi-controller/client";
import type { CoreClient } from "@pi-controller/client/core";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { type ManualPlace, MeshError } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import type * as z from "zod";
import type { Column } from "../components/list-table.tsx";
import type { fieldsOf } from "../forms/fields.tsx";
import type { Submission } from "../forms/submission.tsx";

export type Values = Readonly<Record<string, unknown>>;

/** Rights, keys and the need for a password are read from the procedures. A button is left out if its procedure is. */
export interface Kind<Row extends object = object> {
  /** Such as `flag`. */
  readonly noun: string;
  /** The exports of the kind's contract, or its declaration's `procedures`, among which the page finds `history` and `undo`. */
  readonly contract?: object;
  readonly list?: ProcedureDefinition;
  /** Reads one with its revision, which otherwise comes from its history. Its path has no fields if the mesh has only one. */
  readonly get?: ProcedureDefinition;
  /** For a kind whose `save` does not create. */
  readonly create?: ProcedureDefinition;
  readonly save?: ProcedureDefinition;
  readonly remove?: ProcedureDefinition;
  /** For saving and removing, if that takes unusually long. */
  readonly timeoutMs?: number;
  /** The field of `get`'s output that holds the resource, or null, if the output is more than that. */
  readonly within?: string;
  /** The texts of the buttons. */
  readonly words?: { readonly add?: string; readonly edit?: string; readonly remove?: string };
  /** By default, its key. */
  titleOf?(row: Row): string;
  /** For a row that stands for several resources, such as a package for its versions: the key of each. */
  membersOf?(row: Row, rows: readonly Row[]): readonly object[];
  mayEdit?(row: Row): boolean;
  mayRemove?(row: Row): boolean;
  /** Adjusts the form that is generated from the schema. Only the fields named here are shown, in this order. */
  readonly fields?: Readonly<Record<string, FieldOptions>>;
  /** For a kind whose editor is a page. That page saves through `useRevision`. */
  editorPath?(row: Row | undefined): string;
  /** Set if `undo` cannot bring back a removed one. */
  readonly isRemovalFinal?: true;
  /** Says what removing it does. */
  useRemoval?(row: Row): FormParts;
}

export interface Resource<Row extends object, Draft extends object = Values> extends Kind<Row> {
  /** Required, so that a kind without `get` has a revision too. */
  readonly contract: object;
  /** By default, the first fields of the schema. */
  readonly columns?: readonly Column<Row>[];
  /** With `useForm`, it replaces the generated form. @param row undefined for a new one */
  draftOf?(row: Row | undefined): Draft;
  useForm?(form: FormState<Row, Draft>): FormParts;
}

export interface FieldOptions {
  readonly hint?: string;
  readonly placeholder?: string;
  /** The labels of an enum's values. */
  readonly choices?: Readonly<Record<string, string>>;
  readonly isMultiline?: boolean;
  /** The field is hidden and not sent unless this holds. */
  readonly when?: (draft: Values) => boolean;
}

export interface FormState<Row, Draft extends object> {
  /** Undefined for a new one. */
  readonly row: Row | undefined;
  /** The whole list. */
  readonly rows: readonly Row[];
  readonly draft: Draft;
  readonly field: ReturnType<typeof fieldsOf<Draft>>;
  readonly change: (fields: Partial<Draft>) => void;
}

/** Validates the input, and adds the key, the revision and the password. @param isNew true if it must not exist yet */
export type Send = <Output extends z.ZodType>(
  procedure: ProcedureDefinition<z.ZodObject, Output>,
  input: object,
  isNew?: boolean,
) => Promise<z.output<Output>>;

/** What a kind puts into a dialog. */
export interface FormParts {
  readonly fields: ComponentChildren;
  /** The procedure's input; by default, the draft. */
  readonly input?: object;
  /** Replaces the one call with `input`. The dialog stays open if it returns false. */
  readonly submit?: (send: Send) => Promise<unknown>;
  /** A dialog that takes the form's place, such as one that shows a new token. */
  readonly outcome?: ((onClose: () => void) => ComponentChildren) | false;
  readonly title?: string;
  readonly manual?: ManualPlace;
  readonly action?: string;
  readonly busyText?: string;
  readonly disabled?: boolean;
  readonly danger?: boolean;
  readonly wide?: boolean;
  readonly submission?: Submission;
  readonly shownFields?: readonly string[];
}

/** Infers the types of a kind's rows and drafts from its `draftOf`. */
export function resourceOf<Row extends object, Draft extends object>(
  resource: Resource<Row, Draft>,
): Resource<Row, Draft> {
  return resource;
}

/** The fields that are in a procedure's path. */
export function keyFields(procedure: ProcedureDefinition | undefined): string[] {
  return Object.keys(procedure?.input.shape ?? {}).filter((name) =>
    procedure?.http?.path.includes(`{${name}}`),
  );
}

export function pick(values: object, fields: readonly string[]): Values {
  return Object.fromEntries(Object.entries(values).filter(([field]) => fields.includes(field)));
}

export function keyOf(procedure: ProcedureDefinition | undefined, row: object): Values {
  return pick(row, keyFields(procedure));
}

/** Whether the mesh has only one. */
export function isSetting({ get }: Kind): boolean {
  return get !== undefined && keyFields(get).length === 0;
}

export function titleOf<Row extends object>(resource: Kind<Row>, row: Row): string {
  const key = Object.values(keyOf(resource.get ?? resource.remove, row)).join("/");
  return resource.titleOf?.(row) ?? (key || `the ${resource.noun}`);
}

/** What users can set, without the status that a row also has. */
export function specOf({ save }: Kind, row: object): Values {
  return pick(row, Object.keys(save?.input.shape ?? {}));
}

/** Finds `undo` below the resource's own path, since released kinds do not name their procedures alike, and `history` beside it. */
export function findVerb(kind: Kind, verb: "history" | "undo"): ProcedureDefinition | undefined {
  const { [verb]: given } = (kind.contract ?? {}) as Partial<Record<typeof verb, ProcedureDefinition>>;
  if (given !== undefined) return given;
  const exported = (Object.values(kind.contract ?? {}) as { readonly procedures?: object }[]).flatMap(
    (each) =>
      (each.procedures === undefined ? [each] : Object.values(each.procedures)) as ProcedureDefinition[],
  );
  const below = (end: string) =>
    exported.find(({ http }) =>
      [kind.get, kind.save, kind.remove].some((own) => http?.path === `${own?.http?.path}/${end}`),
    );
  const undo = below("undo");
  if (verb === "undo") return undo;
  return (
    exported.find(({ name }) => undo !== undefined && name === undo.name.replace("undo", "history")) ??
    below("history")
  );
}

export function needsPassword({ input }: ProcedureDefinition): boolean {
  const password = input.shape["password"] as z.ZodType | undefined;
  return password?.safeParse(undefined).success === false;
}

/** An entry of a kind's history. */
export interface Revision {
  readonly revision: number;
  readonly revisionId: string;
  readonly changedAt: string;
  readonly changedBy: string;
  readonly state: "current" | "overruled" | "replaced";
  /** Null for a deletion. */
  readonly spec: Values | null;
}

/** A resource as it was read. */
export interface Version<Row> {
  /** Undefined if it does not exist. */
  readonly row: Row | undefined;
  /** One for each of a row's members. Undefined if the kind has no revisions, or the user may not read them. */
  readonly revision: string | readonly string[] | undefined;
}

export const MISSING: Version<never> = { row: undefined, revision: "none" };

/** The fields that identify a resource to its history and undo. */
export function historyFields(kind: Kind): string[] {
  return Object.keys(findVerb(kind, "history")?.input.shape ?? {});
}

/** Newest first, and empty if it has never been saved. @param known has the fields of the key */
export async function readHistory(client: CoreClient, kind: Kind, known: object): Promise<Revision[]> {
  const history = findVerb(kind, "history") as ProcedureDefinition;
  const read = await client.call(history, pick(known, historyFields(kind))).catch(unlessMissing);
  return (read as { items: Revision[] } | undefined)?.items ?? [];
}

/** The revision that is in effect after a history. */
export function revisionAfter([latest]: readonly Revision[]): string {
  return latest?.spec ? latest.revisionId : "none";
}

/** The node compares an undo with the stored revision, which a tag that is computed from the response never equals. */
export function revisionForUndo({ get }: Kind, { revision }: Version<object>, history: readonly Revision[]) {
  return (get?.http?.revisedPart === undefined ? revision : undefined) ?? revisionAfter(history);
}

/** @param known has the fields of the key. `output` is the whole response, with what is not `within` */
export async function readLatest<Row extends object>(
  client: CoreClient,
  { get, within }: Kind<Row>,
  known: object,
  call: CallOptions = {},
): Promise<Version<Row> & { readonly output?: unknown }> {
  if (get === undefined) return { row: known as Row, revision: (known as Partial<Revision>).revisionId };
  const read = await client.callWithRevision(get, keyOf(get, known), call).catch(unlessMissing);
  if (read === undefined) return MISSING;
  const row = within === undefined ? read.value : (read.value as Values)[within];
  return {
    row: (row ?? undefined) as Row | undefined,
    revision: read.revision || undefined,
    output: read.value,
  };
}

function unlessMissing(error: unknown): undefined {
  if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
}
