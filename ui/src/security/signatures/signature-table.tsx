import type { SignatureView } from "@pi-controller/signatures/contract";
import { nodeOf, statusOf } from "@pi-controller/signatures/contract/texts";
import type { ComponentChildren } from "preact";
import { Button } from "../../components/button.tsx";
import { ListTable } from "../../components/list-table.tsx";
import { Ago } from "../../components/time.tsx";
import { Checkbox } from "../../forms/fields.tsx";

/** A mesh can have thousands of records, and each row's age is redrawn every second. */
const MAX_ROWS = 200;

interface Properties {
  readonly records: readonly SignatureView[];
  readonly selected: ReadonlySet<string>;
  readonly onSelect: (selected: ReadonlySet<string>) => void;
  readonly onDelete: (record: SignatureView) => void;
}

/** Records that are up for review come first. */
export function SignatureTable({ onDelete, onSelect, records, selected }: Properties) {
  const rows = records.toSorted((a, b) => Number(a.problem === null) - Number(b.problem === null));
  const select = (id: string, isOn: boolean) =>
    onSelect(new Set(isOn ? [...selected, id] : [...selected].filter((each) => each !== id)));
  return (
    <>
      <ListTable
        label="Signed records"
        rows={rows.slice(0, MAX_ROWS)}
        keyOf={({ id }) => id}
        empty={<p>No signed records to show.</p>}
        columns={[
          {
            label: "Record",
            cell: ({ description, id }) => (
              <Checkbox value={selected.has(id)} onChange={(isOn) => select(id, isOn)}>
                {description}
              </Checkbox>
            ),
          },
          { label: "Signed by", cell: ({ signedBy }) => wholeWords(signedBy ?? "unknown") },
          { label: "Node", cell: (record) => wholeWords(nodeOf(record) ?? "unknown") },
          {
            label: "When",
            cell: ({ signedAt }) => wholeWords(signedAt === null ? "unknown" : <Ago timestamp={signedAt} />),
          },
          { label: "Status", cell: (record) => <Status record={record} /> },
        ]}
        actions={(record) =>
          record.removable && (
            <Button text="Delete…" of={record.description} look="danger" onClick={() => onDelete(record)} />
          )
        }
      />
      {rows.length > MAX_ROWS && (
        <p class="muted">
          Showing {MAX_ROWS} of {rows.length}. To see all, run <code>pictl security signatures list</code>.
        </p>
      )}
    </>
  );
}

/** Only descriptions, which can contain ids, may break inside a word. */
function wholeWords(content: ComponentChildren) {
  return <span class="whole-words">{content}</span>;
}

function Status({ record }: { readonly record: SignatureView }) {
  const { inEffect, problem, verified } = record;
  if (problem === null) return <span class="badge badge-alive">{statusOf(record)}</span>;
  return (
    <div class="whole-words">
      <span class={`badge badge-${verified ? "suspect" : "dead"}`}>{statusOf(record)}</span>
      <p class="muted">
        {problem.reason}. {inEffect ? "It is still in effect on this node." : "This node ignores it."}
      </p>
    </div>
  );
}
