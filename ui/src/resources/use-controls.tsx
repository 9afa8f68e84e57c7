import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useClient } from "../context.ts";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { navigate } from "../route/location.ts";
import { useSession } from "../session/session-context.ts";
import { EditDialog, RemovalDialog, wordsOf } from "./dialogs.tsx";
import { Author } from "./differences.tsx";
import { BringBackDialog, HistoryDialog, undoLast } from "./history.tsx";
import {
  findVerb,
  historyFields,
  isSetting,
  type Kind,
  needsPassword,
  type Resource,
  type Revision,
  titleOf,
} from "./resource.ts";
import { useMayCall } from "./use-revision.tsx";

export interface ControlOptions<Row> {
  /** Fields of the key that the page decides, such as a cluster. */
  readonly scope?: object;
  readonly rows?: readonly Row[];
  /** Called after any change. */
  readonly onChange: () => void;
}

interface Controls<Row> {
  /** The buttons that belong to no row: they add a resource, and bring back a deleted one. */
  readonly general: ComponentChildren;
  /** The buttons of one resource. */
  readonly of: (row: Row) => ComponentChildren;
  /** The open dialog, and the result of the last undo or removal. */
  readonly rest: ComponentChildren;
}

interface LastChange<Row> {
  readonly row: Row;
  /** The revision that is in effect again. There is none after a removal, or a return to the default. */
  readonly to?: Revision | undefined;
}

type Open<Row> =
  | { readonly dialog: "edit" | "history"; readonly row?: Row }
  | { readonly dialog: "remove"; readonly row: Row }
  | { readonly dialog: "bring-back" };

/** All buttons and dialogs of a kind, for the users who may use them. */
export function useControls<Row extends object, Draft extends object>(
  resource: Resource<Row, Draft>,
  { onChange, rows = [], scope = {} }: ControlOptions<Row>,
): Controls<Row> {
  const client = useClient();
  const { lost } = useSession();
  const mayCall = useMayCall();
  const [open, setOpen] = useState<Open<Row> | null>(null);
  const [last, setLast] = useState<LastChange<Row> | null>(null);
  const undoing = useSubmission();
  const [history, undo] = [findVerb(resource, "history"), findVerb(resource, "undo")];
  const { add, edit, remove } = wordsOf(resource);
  const isOne = isSetting(resource);
  const may = (procedure: typeof undo, row?: Row) => mayCall(procedure, { ...scope, ...row });
  const mayRead = (row?: Row) => may(history, row) && (resource.get === undefined || may(resource.get, row));
  // A row that stands for several resources has no history of its own.
  const hasHistory = (row: Row) =>
    mayRead(row) && historyFields(resource).every((field) => field in row || field in scope);
  // With a password, the way back is through the history.
  const mayUndo = (row: Row) =>
    undo !== undefined && !needsPassword(undo) && may(undo, row) && hasHistory(row);
  const show = (opens: Open<Row>) => {
    const path = opens.dialog === "edit" ? resource.editorPath?.(opens.row) : undefined;
    if (path === undefined) setOpen(opens);
    else navigate(path);
  };
  const button = (text: string, opens: Open<Row>, more: Partial<Parameters<typeof Button>[0]> = {}) => (
    <Button text={text} disabled={lost.value} onClick={() => show(opens)} {...more} />
  );
  const undoButton = (row: Row, look?: "inline") => {
    const run = async () =>
      setLast({ row, to: await undoLast(client, resource, { ...scope, ...row }).finally(onChange) });
    const of = `${look === undefined ? "" : "the deletion of "}${titleOf(resource, row)}`;
    return (
      <Button
        text="Undo"
        of={of}
        look={look}
        disabled={undoing.busy || lost.value}
        onClick={() => void undoing.run(run)}
      />
    );
  };
  const buttonsOf = (row: Row) => {
    const title = titleOf(resource, row);
    const of = isOne ? undefined : title;
    const [isEditable, isRemovable] = [resource.mayEdit?.(row) ?? true, resource.mayRemove?.(row) ?? true];
    const isFirst = (row as Partial<Revision>).revision === 1;
    return (
      <>
        {isEditable && may(resource.save, row) && button(edit, { dialog: "edit", row }, { of })}
        {isEditable && !isFirst && mayUndo(row) && undoButton(row)}
        {(isEditable || isRemovable) &&
          hasHistory(row) &&
          button("History", { dialog: "history", row }, { of: `of ${title}` })}
        {isRemovable &&
          may(resource.remove, row) &&
          button(remove, { dialog: "remove", row }, { of, look: "danger" })}
      </>
    );
  };
  const general = (
    <>
      {isOne
        ? mayRead() && button("History", { dialog: "history" }, { of: `of the ${resource.noun}` })
        : resource.isRemovalFinal !== true &&
          may(undo) &&
          mayRead() &&
          button("Bring back…", { dialog: "bring-back" }, { of: `a deleted ${resource.noun}` })}
      {may(resource.create ?? resource.save) && button(add, { dialog: "edit" }, { look: "primary" })}
    </>
  );
  const done = (removed?: Row) => {
    setLast(
      removed !== undefined && resource.isRemovalFinal !== true && mayUndo(removed) ? { row: removed } : null,
    );
    onChange();
  };
  const dialog = { resource, rows, scope, onDone: () => done(), onClose: () => setOpen(null) };
  const rest = (
    <>
      <SubmissionError of={undoing} what="Cannot undo" />
      {last !== null && <Result resource={resource} last={last} undo={undoButton(last.row, "inline")} />}
      {open?.dialog === "edit" && <EditDialog {...dialog} row={open.row} />}
      {open?.dialog === "remove" && (
        <RemovalDialog {...dialog} row={open.row} onDone={() => done(open.row)} />
      )}
      {open?.dialog === "bring-back" && <BringBackDialog {...dialog} />}
      {open?.dialog === "history" && (
        <HistoryDialog
          {...dialog}
          known={{ ...scope, ...open.row }}
          title={open.row === undefined ? `the ${resource.noun}` : titleOf(resource, open.row)}
        />
      )}
    </>
  );
  return { general, of: buttonsOf, rest };
}

interface ResultProperties<Row extends object> {
  readonly resource: Kind<Row>;
  readonly last: LastChange<Row>;
  /** The button that takes back a deletion. */
  readonly undo: ComponentChildren;
}

function Result<Row extends object>({ last: { row, to }, resource, undo }: ResultProperties<Row>) {
  const isGone = resource.remove !== undefined && (to?.spec ?? null) === null;
  return (
    <p class="notice" role="status">
      {isGone ? "Deleted" : "Restored"} {titleOf(resource, row)}
      {!isGone && to !== undefined && " as it was saved"}
      {!isGone && <Author {...to} />}. {isGone && undo}
    </p>
  );
}
