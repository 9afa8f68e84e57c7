import { type AppView, listAppVariables, type VariableChange } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { ListTable } from "../../../components/list-table.tsx";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { Section } from "../../../components/panel.tsx";
import { asChoices, Field, SelectField } from "../../../forms/fields.tsx";
import { usePolled } from "../../../session/use-polled.ts";
import { PlanDialog } from "../plan-dialog.tsx";

interface Properties {
  readonly app: AppView;
  readonly onStarted: (operation: OperationView) => void;
}

export function VariablesPanel({ app, onStarted }: Properties) {
  const { name, operation, revision } = app;
  const [open, setOpen] = useState<VariableChange | null>(null);
  const loaded = usePolled((api, call) => api.call(listAppVariables, { name }, call), `${name} ${revision}`);
  const files = [...new Set(loaded.value?.items.map(({ file }) => file))];
  const isBusy = operation !== null;
  return (
    <Section
      title="Variables"
      lead="From .env and each env_file. Their values are never shown."
      actions={
        <Button
          text="Add variable"
          disabled={isBusy}
          onClick={() => setOpen({ name: "", value: "", file: files[0] })}
        />
      }
    >
      <LoadedContent loaded={loaded}>
        {({ items }) =>
          items.length === 0 ? (
            <p class="muted">The app has no variables in .env or an env_file.</p>
          ) : (
            <div class="app-table app-text">
              <ListTable
                label="Variables"
                rows={items}
                keyOf={(row) => `${row.file} ${row.name}`}
                columns={[
                  { label: "Name", cell: (row) => <b>{row.name}</b> },
                  { label: "File", cell: ({ file }) => file },
                  { label: "Value", cell: ({ isEmpty }) => (isEmpty ? "empty" : "hidden") },
                ]}
                actions={({ isEmpty: _isEmpty, ...row }) => (
                  <>
                    <Button
                      text="Change"
                      of={row.name}
                      disabled={isBusy}
                      onClick={() => setOpen({ ...row, value: "" })}
                    />
                    <Button
                      text="Remove"
                      of={row.name}
                      disabled={isBusy}
                      onClick={() => setOpen({ ...row, value: null })}
                    />
                  </>
                )}
              />
            </div>
          )
        }
      </LoadedContent>
      {open !== null && (
        <VariableDialog
          app={app}
          initial={open}
          files={files}
          onStarted={onStarted}
          onClose={() => setOpen(null)}
        />
      )}
    </Section>
  );
}

interface DialogProperties extends Properties {
  /** A new variable has no name yet. */
  readonly initial: VariableChange;
  readonly files: readonly string[];
  readonly onClose: () => void;
}

function VariableDialog({ app, initial, files, ...dialog }: DialogProperties) {
  const [change, setChange] = useState(initial);
  const isNew = initial.name === "";
  const title = isNew ? "Add a variable" : `${change.value === null ? "Remove" : "Change"} ${change.name}`;
  return (
    <PlanDialog {...dialog} title={title} request={{ name: app.name, variables: [change] }}>
      {isNew && (
        <Field
          label="Name"
          name="variables"
          code
          autoFocus
          value={change.name}
          onInput={(name) => setChange({ ...change, name: name.trim() })}
        />
      )}
      {isNew && files.length > 1 && (
        <SelectField
          label="File"
          choices={asChoices(files)}
          value={change.file ?? ""}
          onChange={(file) => setChange({ ...change, file })}
        />
      )}
      {change.value !== null && (
        <Field
          label="New value"
          hint="Exactly as the app should get it, without quotes."
          code
          autoFocus={!isNew}
          value={change.value}
          onInput={(value) => setChange({ ...change, value })}
        />
      )}
      <p>
        The app {app.state === "stopped" ? "starts" : "restarts"}. If it does not become healthy, the change
        is rolled back.
      </p>
    </PlanDialog>
  );
}
