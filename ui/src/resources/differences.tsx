import "./resources.css";
import { ListTable } from "../components/list-table.tsx";
import { List } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { UserName } from "../components/user-name.tsx";
import { useSession } from "../session/session-context.ts";
import type { Values } from "./resource.ts";
import { differencesOf, linesOf } from "./versions.ts";

interface Properties {
  readonly noun: string;
  /** Null if the resource did not exist. */
  readonly before: Values | null;
  readonly after: Values | null;
  readonly headings?: readonly [before: string, after: string];
  /** Shown if no field differs. */
  readonly empty?: string;
}

/** The fields in which two versions differ, by their labels. */
export function Differences({ after, before, empty, headings = ["Before", "After"], noun }: Properties) {
  const rows = differencesOf({ noun, before: before ?? {}, after: after ?? {} }, useSession().names.value);
  if (rows.length === 0) return empty === undefined ? null : <p class="muted">{empty}</p>;
  return (
    <div class="differences">
      <ListTable
        label="Differences"
        rows={rows}
        keyOf={({ label }) => label}
        columns={[
          { label: "Setting", cell: ({ label }) => label },
          { label: headings[0], cell: (row) => <Lines lines={row.before} others={row.after} /> },
          { label: headings[1], cell: (row) => <Lines lines={row.after} others={row.before} /> },
        ]}
      />
    </div>
  );
}

/** In a list, the lines that are not among the `others` stand out. */
function Lines({
  lines,
  others = lines,
}: Readonly<{ lines: readonly string[]; others?: readonly string[] }>) {
  if (lines.length === 0) return <span class="muted">none</span>;
  if (lines.length === 1) return <>{lines[0]}</>;
  return <List look="plain" items={lines.map((line) => (others.includes(line) ? line : <b>{line}</b>))} />;
}

/** One field of a resource, in words. */
export function FieldValue({ field, of }: { readonly field: string; readonly of: object }) {
  return <Lines lines={linesOf(field, (of as Values)[field], useSession().names.value)} />;
}

/** Such as "by Ann, 5 min ago". */
export function Author(edit: Readonly<{ changedAt?: string | undefined; changedBy?: string | undefined }>) {
  if (edit.changedBy === undefined || edit.changedAt === undefined) return null;
  return (
    <>
      {" by "}
      <UserName name={edit.changedBy} />, <Ago timestamp={edit.changedAt} />
    </>
  );
}
