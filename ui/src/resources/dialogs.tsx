// The dialogs that add, edit and remove a resource of any kind.
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { Dialog } from "../components/dialog.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { ConfirmPassword, fieldsOf } from "../forms/fields.tsx";
import { FormDialog } from "../forms/form.tsx";
import { useTheftChoice } from "../security/signatures/theft-choice.tsx";
import { useLoaded } from "../session/session-context.ts";
import {
  type FormParts,
  type FormState,
  findVerb,
  isSetting,
  type Kind,
  MISSING,
  needsPassword,
  type Resource,
  readHistory,
  readLatest,
  revisionAfter,
  titleOf,
  type Values,
  type Version,
} from "./resource.ts";
import { schemaDraft, schemaForm } from "./schema-form.tsx";
import { useMayCall, useRevision } from "./use-revision.tsx";
import { merged } from "./versions.ts";

export interface DialogProperties<Row extends object> {
  readonly resource: Kind<Row>;
  /** As the list shows it. Undefined to add one. */
  readonly row?: Row | undefined;
  readonly rows?: readonly Row[];
  /** Fields of the key that the page decides, such as a cluster. */
  readonly scope?: object;
  readonly onDone: () => void;
  readonly onClose: () => void;
}

interface EditProperties<Row extends object, Draft extends object> extends DialogProperties<Row> {
  readonly resource: Resource<Row, Draft>;
}

interface Opened<Row> {
  readonly opened: Version<Row>;
}

export function wordsOf({ noun, words }: Kind) {
  return { add: `Add ${noun}…`, edit: "Edit", remove: "Delete", ...words };
}

/** Adds a resource, or edits its latest version. */
export function EditDialog<Row extends object, Draft extends object>(given: EditProperties<Row, Draft>) {
  if (given.row === undefined && !isSetting(given.resource)) return <EditForm {...given} opened={MISSING} />;
  return <WithVersion {...given}>{(opened) => <EditForm {...given} opened={opened} />}</WithVersion>;
}

export function RemovalDialog<Row extends object>(given: DialogProperties<Row> & { readonly row: Row }) {
  return <WithVersion {...given}>{(opened) => <RemovalForm {...given} opened={opened} />}</WithVersion>;
}

/** Reads the resource once, because the list may be out of date, and a reconnection must not replace the revision. */
export function WithVersion<Row extends object>(
  given: Omit<DialogProperties<Row>, "onDone"> & {
    readonly children: (opened: Version<Row>) => ComponentChildren;
  },
) {
  const { children, onClose, resource, row, rows = [], scope } = given;
  const known = { ...scope, ...row };
  const mayCall = useMayCall();
  const loaded = useLoaded(async (client, call): Promise<Version<Row>> => {
    // Without a row there is nothing to fall back on, so the node's refusal is shown.
    if (row === undefined || mayCall(resource.get, known)) return readLatest(client, resource, known, call);
    if (!mayCall(findVerb(resource, "history"), known))
      return readLatest(client, { noun: resource.noun }, known);
    const members = resource.membersOf?.(row, rows) ?? [known];
    const histories = await Promise.all(members.map((key) => readHistory(client, resource, key)));
    return { row, revision: histories.map(revisionAfter) };
  });
  const first = useRef<Version<Row> | null>(null);
  first.current ??= loaded.value;
  // One that has been deleted meanwhile opens as it was listed, and saving adds it again.
  if (first.current !== null) return <>{children({ ...first.current, row: first.current.row ?? row })}</>;
  if (loaded.error === null) return null;
  return (
    <Dialog title="Could not open the form" onClose={onClose}>
      <LoadedContent loaded={loaded}>{() => null}</LoadedContent>
    </Dialog>
  );
}

function EditForm<Row extends object, Draft extends object>(given: EditProperties<Row, Draft> & Opened<Row>) {
  const { opened, resource, rows = [] } = given;
  const draftOf = (row: Row | undefined) => resource.draftOf?.(row) ?? (schemaDraft(resource, row) as Draft);
  const [{ draft, row }, setState] = useState(() => {
    const base = draftOf(opened.row);
    return { base, draft: base, row: opened.row };
  });
  const change = (fields: Partial<Draft>) =>
    setState((state) => ({ ...state, draft: { ...state.draft, ...fields } }));
  const takeOver = (newer: Row) => {
    const base = draftOf(newer);
    setState((state) => ({ base, draft: merged(state.base, state.draft, base), row: newer }));
  };
  const form = { row, rows, draft, change, field: fieldsOf(draft, change) };
  const parts =
    resource.useForm?.(form) ?? schemaForm(resource, form as unknown as FormState<object, Values>);
  const { add, edit } = wordsOf(resource);
  // A setting may be read although it is not set.
  const isAdded = row === undefined || given.row === undefined;
  const title = isAdded ? add : isSetting(resource) ? edit : `${edit} ${titleOf(resource, row)}`;
  return (
    <ChangeDialog
      {...given}
      procedure={(row === undefined ? resource.create : undefined) ?? resource.save}
      parts={{ title: title.replace("…", ""), input: draft, ...parts }}
      advice="The form now has their changes, except in the fields that you have changed. Check it, and save again."
      onNewer={takeOver}
    />
  );
}

function RemovalForm<Row extends object>(given: DialogProperties<Row> & Opened<Row> & { readonly row: Row }) {
  const { resource, row } = given;
  const remove = wordsOf(resource).remove.replace("…", "");
  const [verb = "", ...rest] = remove.split(" ");
  const own: FormParts = resource.useRemoval?.(row) ?? { fields: null };
  const { field, theft } = useTheftChoice("stolen" in (resource.remove?.input.shape ?? {}));
  const parts = {
    title: isSetting(resource) ? `${remove}?` : `${remove} ${titleOf(resource, row)}?`,
    action: rest.length === 0 ? `${verb} ${resource.noun}` : remove,
    busyText: `${[verb.replace(/e?$/, "ing"), ...rest].join(" ")}…`,
    danger: true,
    ...own,
    input: { ...own.input, ...theft },
    fields: (
      <>
        {own.fields}
        {field}
      </>
    ),
  };
  return (
    <ChangeDialog
      {...given}
      procedure={resource.remove}
      parts={parts}
      advice="Check that you still want this."
    />
  );
}

interface ChangeProperties<Row extends object> extends DialogProperties<Row>, Opened<Row> {
  readonly procedure: ProcedureDefinition | undefined;
  readonly parts: FormParts & { readonly title: string };
  readonly advice: string;
  readonly onNewer?: (row: Row) => void;
}

function ChangeDialog<Row extends object>({
  onClose,
  onDone,
  parts,
  procedure,
  ...given
}: ChangeProperties<Row>) {
  const [password, setPassword] = useState("");
  const { notice, send } = useRevision(given.resource, { ...given, password });
  const { disabled = false, fields, input = {}, outcome, submit, ...dialog } = parts;
  if (outcome) return <>{outcome(onClose)}</>;
  if (procedure === undefined) return null;
  const asksPassword = needsPassword(procedure);
  const save = async () => {
    const result = await (submit === undefined ? send(procedure, input) : submit(send));
    onDone();
    if (result !== false) onClose();
  };
  return (
    <FormDialog
      action="Save"
      busyText="Saving…"
      {...dialog}
      disabled={disabled || (asksPassword && password === "")}
      onSubmit={save}
      onClose={onClose}
    >
      {notice}
      {fields}
      {asksPassword && (
        <ConfirmPassword value={password} onInput={setPassword} autoFocus={dialog.danger === true} />
      )}
    </FormDialog>
  );
}
