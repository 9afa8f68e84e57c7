import { type AppView, backUpApp } from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { ListTable } from "../../../components/list-table.tsx";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { Section } from "../../../components/panel.tsx";
import { Ago } from "../../../components/time.tsx";
import { useClient, useMay } from "../../../context.ts";
import { formatBytes } from "../../../format/quantity.ts";
import { formatMoment } from "../../../format/time.ts";
import { Checkbox, SelectField, useDraft } from "../../../forms/fields.tsx";
import { FormDialog } from "../../../forms/form.tsx";
import { useNameOf } from "../../../session/session-context.ts";
import { WAITS_FOR_DOCKER } from "../parts.tsx";
import { backupText } from "../texts.ts";
import { BackupBrowser } from "./backup-browser.tsx";
import type { AppDialog } from "./dialogs.tsx";
import { useBackups } from "./use-backups.ts";

const SHOWN_AT_FIRST = 5;

interface Properties {
  readonly app: AppView;
  readonly onOpen: (dialog: AppDialog) => void;
  readonly onStarted: (operation: OperationView) => void;
}

export function BackupsPanel({ app, onOpen, onStarted }: Properties) {
  const may = useMay();
  const nameOf = useNameOf();
  const loaded = useBackups(app.name);
  const [showsAll, setShowsAll] = useState(false);
  const [isAsking, setIsAsking] = useState(false);
  const [browsed, setBrowsed] = useState<{ id: string; at: string } | null>(null);
  const disabled = app.operation !== null;
  return (
    <Section
      title="Backups"
      lead={app.backup === null ? "Backups are off for this app." : `${backupText(app.backup, nameOf)}.`}
      actions={
        app.backup !== null &&
        may("update", "apps", app.name) && (
          <Button text="Back up now" disabled={disabled} onClick={() => setIsAsking(true)} />
        )
      }
    >
      <LoadedContent loaded={loaded}>
        {(backups) => (
          <>
            <ListTable
              label="Backups"
              rows={showsAll ? backups : backups.slice(0, SHOWN_AT_FIRST)}
              keyOf={({ id }) => id}
              empty="No backups yet."
              columns={[
                { label: "Made", cell: ({ at }) => formatMoment(at) },
                { label: "Id", cell: ({ id }) => <code>{id.slice(0, 8)}</code> },
                { label: "Node", cell: ({ formerName, node }) => formerName ?? nameOf(node) },
                { label: "Revision", cell: ({ revision }) => revision },
                { label: "Size", cell: ({ bytes }) => formatBytes(bytes) },
                {
                  label: "Trial restore",
                  cell: ({ testedAt }) =>
                    testedAt !== null && (
                      <>
                        passed <Ago timestamp={testedAt} />
                      </>
                    ),
                },
              ]}
              actions={({ at, id }) =>
                may("create", "apps") && (
                  <>
                    <Button
                      text="Browse"
                      of={`the backup from ${formatMoment(at)}`}
                      onClick={() => setBrowsed({ id, at })}
                    />
                    <Button
                      text="Restore"
                      of={`the backup from ${formatMoment(at)}`}
                      disabled={disabled}
                      onClick={() => onOpen({ kind: "restore", backup: id })}
                    />
                  </>
                )
              }
            />
            {!showsAll && backups.length > SHOWN_AT_FIRST && (
              <Button text={`Show all ${backups.length}`} look="inline" onClick={() => setShowsAll(true)} />
            )}
          </>
        )}
      </LoadedContent>
      {isAsking && <BackUpDialog app={app} onDone={onStarted} onClose={() => setIsAsking(false)} />}
      {browsed !== null && (
        <BackupBrowser
          name={app.name}
          backup={browsed}
          onStarted={onStarted}
          onClose={() => setBrowsed(null)}
        />
      )}
    </Section>
  );
}

interface DialogProperties {
  readonly app: AppView;
  readonly onDone: (operation: OperationView) => void;
  readonly onClose: () => void;
}

function BackUpDialog({ app: { backupRisks = [], name, nodes }, ...dialog }: DialogProperties) {
  const client = useClient();
  const nameOf = useNameOf();
  const [{ releaseLastGood, ...draft }, field] = useDraft({
    node: nodes[0] ?? "",
    test: false,
    releaseLastGood: false,
  });
  return (
    <FormDialog
      {...dialog}
      title={`Back up ${name} now?`}
      action="Back up"
      busyText="Starting…"
      onSubmit={() =>
        client.call(
          backUpApp,
          { name, ...draft, ...(releaseLastGood && { releaseLastGood }) },
          WAITS_FOR_DOCKER,
        )
      }
    >
      <p>The app stops briefly, so that its data is consistent.</p>
      {nodes.length > 1 && (
        <SelectField label="Node" {...field("node")} choices={nodes.map((id) => [id, nameOf(id)] as const)} />
      )}
      <Checkbox {...field("test")}>Also run a trial restore, which does not touch the app’s data</Checkbox>
      {backupRisks.some(({ kind }) => kind === "vanished") && (
        <Checkbox {...field("releaseLastGood")}>
          The vanished data was deleted on purpose, so its last backup may expire
        </Checkbox>
      )}
    </FormDialog>
  );
}
