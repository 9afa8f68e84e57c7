import type { Labels } from "@pi-controller/schema";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { useProblems } from "./submission.tsx";

/** A label being edited. Its key may still be empty or a duplicate. */
export interface LabelRow {
  /** A stable key for rendering. */
  readonly number: number;
  readonly key: string;
  readonly value: string;
}

export function rowsOf(labels: Labels): readonly LabelRow[] {
  return Object.entries(labels)
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([key, value], number) => ({ number, key, value }));
}

/** Appends an empty row. */
export function addRow(rows: readonly LabelRow[]): readonly LabelRow[] {
  const number = 1 + Math.max(-1, ...rows.map((row) => row.number));
  return [...rows, { number, key: "", value: "" }];
}

/** Converts rows to labels, skipping empty rows. */
export function labelsOf(rows: readonly LabelRow[]): Labels {
  const filled = rows.filter(({ key, value }) => key.trim() !== "" || value.trim() !== "");
  return Object.fromEntries(filled.map(({ key, value }) => [key.trim(), value.trim()]));
}

/** Keys that occur in more than one row. Saving them would silently drop a value. */
export function repeatedKeys(rows: readonly LabelRow[]): readonly string[] {
  const keys = rows.map(({ key }) => key.trim()).filter(Boolean);
  return [...new Set(keys.filter((key, index) => keys.indexOf(key) !== index))];
}

interface LabelEditorProperties {
  readonly legend?: string;
  readonly rows: readonly LabelRow[];
  readonly onChange: (rows: readonly LabelRow[]) => void;
}

export function LabelEditor({ legend = "Labels", rows, onChange }: LabelEditorProperties) {
  const { problemOf } = useProblems("labels");
  const replace = (changed: LabelRow) =>
    onChange(rows.map((row) => (row.number === changed.number ? changed : row)));
  const repeated = repeatedKeys(rows);
  return (
    <>
      <fieldset class="labels">
        <legend>{legend}</legend>
        {rows.map((row) => (
          <LabelRowEditor
            key={row.number}
            row={row}
            problem={problemOf(`labels.${row.key.trim()}`)}
            onChange={replace}
            onRemove={() => onChange(rows.filter(({ number }) => number !== row.number))}
          />
        ))}
        {problemOf("labels") !== undefined && <p class="problem">{problemOf("labels")}</p>}
        <Button text="Add a label" icon="plus" look="quiet" onClick={() => onChange(addRow(rows))} />
      </fieldset>
      {repeated.length > 0 && <p class="problem">Duplicate keys: {repeated.join(", ")}</p>}
    </>
  );
}

interface RowProperties {
  readonly row: LabelRow;
  readonly problem: string | undefined;
  readonly onChange: (row: LabelRow) => void;
  readonly onRemove: () => void;
}

function LabelRowEditor({ row, problem, onChange, onRemove }: RowProperties) {
  const name = row.key === "" ? "new label" : row.key;
  const shared = { type: "text", autoCapitalize: "none", autoComplete: "off", spellcheck: false } as const;
  return (
    <div class="label-row">
      <input
        {...shared}
        aria-label={`Key of ${name}`}
        placeholder="key"
        value={row.key}
        aria-invalid={problem !== undefined}
        onInput={(event) => onChange({ ...row, key: event.currentTarget.value })}
      />
      <span aria-hidden="true">=</span>
      <input
        {...shared}
        aria-label={`Value of ${name}`}
        placeholder="value"
        value={row.value}
        aria-invalid={problem !== undefined}
        onInput={(event) => onChange({ ...row, value: event.currentTarget.value })}
      />
      <button type="button" class="quiet" aria-label={`Remove ${name}`} onClick={onRemove}>
        <Icon name="remove" />
      </button>
      {problem !== undefined && <p class="problem">{problem}</p>}
    </div>
  );
}
