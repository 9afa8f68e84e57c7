import { PageHelp } from "../components/page-help.tsx";
import { UserName } from "../components/user-name.tsx";
import "./backups.css";
import * as contract from "@pi-controller/backups/contract";
import {
  type BackupList,
  type BackupSchedule,
  type BackupView,
  createBackup,
  downloadBackup,
  listBackups,
  scheduleBackups,
} from "@pi-controller/backups/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Facts, Panel } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { formatBytes } from "../format/quantity.ts";
import { saveText } from "../forms/files.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import type { Resource } from "../resources/resource.ts";
import { useControls } from "../resources/use-controls.tsx";
import { useLoaded, useSession } from "../session/session-context.ts";
import { ClusterBackupsPanel } from "./cluster-backups-panel.tsx";
import { KitPanel } from "./kit-panel.tsx";
import { LostNodesPanel } from "./lost-nodes-panel.tsx";
import { type BackupsProperties, DeleteBackupDialog, TrialState } from "./panel-parts.tsx";
import { RestorePanel } from "./restore-panel.tsx";
import { RestorePartDialog } from "./restore-part-dialog.tsx";
import { TargetsPanel } from "./targets-panel.tsx";

/** The mesh's backups and their settings, and what is left to do after a restore. */
export function BackupsPage() {
  const client = useClient();
  const { refreshes } = useSession();
  const may = useMay();
  const loaded = useLoaded((peer, call) => peer.call(listBackups, {}, call), [refreshes.value]);
  const submission = useSubmission(loaded.reload);
  const make = () => submission.run(() => client.call(createBackup, {}, { timeoutMs: 60_000 }));
  return (
    <>
      <div class="title">
        <h1>Backups</h1>
        <PageHelp />
        {may("create", "backups") && (
          <div class="title-actions">
            <Button
              text={submission.busy ? "Backing up…" : "Back up now"}
              icon="plus"
              look="primary"
              disabled={submission.busy}
              onClick={() => void make()}
            />
          </div>
        )}
      </div>
      <SubmissionError of={submission} />
      <LoadedContent loaded={loaded}>
        {(list) => (
          <>
            {list.hasRestoreStatus && <RestorePanel onDismissed={loaded.reload} />}
            <LostNodesPanel list={list} onChange={loaded.reload} />
            <Summary list={list} />
            <KitPanel list={list} onChange={loaded.reload} />
            <List list={list} onChange={loaded.reload} />
            <ClusterBackupsPanel list={list} onChange={loaded.reload} />
            <TargetsPanel list={list} onChange={loaded.reload} />
            <SchedulePanel list={list} onChange={loaded.reload} />
            {may("update", "backups") && (
              <Panel title="After a theft" manual="guides/replace-keys">
                <p>
                  If somebody may have a card and an admin’s password,{" "}
                  <a href="backups/replace-keys">replace all keys of the mesh</a>.
                </p>
              </Panel>
            )}
          </>
        )}
      </LoadedContent>
    </>
  );
}

function Summary({ list }: { readonly list: BackupList }) {
  const verified = list.items.find(({ trial }) => trial.state === "passed");
  if (list.problem !== null) {
    return (
      <p class="warning" role="status">
        <b>{list.problem}.</b>
      </p>
    );
  }
  if (verified === undefined) return null;
  return (
    <p>
      The mesh was last backed up <Ago timestamp={list.items[0]?.madeAt ?? null} />. The last successful trial
      restore was <Ago timestamp={verified.trial.at} />.
    </p>
  );
}

interface Opened {
  readonly action: "delete" | "restore";
  readonly backup: BackupView;
}

function List({ list, onChange }: BackupsProperties) {
  const client = useClient();
  const may = useMay();
  const [opened, setOpened] = useState<Opened | null>(null);
  const close = () => setOpened(null);
  const submission = useSubmission();
  const save = (id: string, madeAt: string) =>
    submission.run(async () => {
      const file = await client.call(downloadBackup, { id }, { timeoutMs: 60_000 });
      saveText(`pi-controller-${madeAt.slice(0, 10)}.age`, file);
    });
  return (
    <Panel title="Backups">
      <p class="muted">
        A backup contains users, nodes, devices, rules, jobs, settings and clusters. Up to three nodes keep a
        copy of each one. Download one regularly and store it somewhere else.
      </p>
      <ListTable
        label="Backups"
        rows={list.items}
        keyOf={({ id }) => id}
        empty={<p>No backups yet. The first one is created within a few minutes.</p>}
        columns={[
          { label: "Created", cell: ({ madeAt }) => <Ago timestamp={madeAt} /> },
          { label: "Trial restore", cell: ({ trial }) => <TrialState trial={trial} /> },
          {
            label: "By",
            cell: ({ by, nodeName }) => (by === null ? `schedule, on ${nodeName}` : <UserName name={by} />),
          },
          { label: "Size", cell: ({ bytes }) => formatBytes(bytes) },
          {
            label: "Copies",
            cell: ({ holders }) =>
              holders
                .map(({ name }) => name)
                .sort()
                .join(", ") || "none reachable",
          },
          {
            label: "Opens with",
            cell: ({ isOfPresentKit, opensWithPassword }) =>
              opensWithPassword
                ? "an admin’s password"
                : `${isOfPresentKit ? "the current" : "an older"} kit`,
          },
        ]}
        actions={(backup) => (
          <>
            {may("get", "backups") && (
              <Button
                text="Download"
                disabled={submission.busy}
                onClick={() => void save(backup.id, backup.madeAt)}
              />
            )}
            {may("update", "backups") && (
              <Button text="Partial restore" onClick={() => setOpened({ action: "restore", backup })} />
            )}
            {may("delete", "backups") && (
              <Button text="Delete" onClick={() => setOpened({ action: "delete", backup })} />
            )}
          </>
        )}
      />
      {opened?.action === "restore" && (
        <RestorePartDialog backup={opened.backup} parts={list.parts} onClose={close} />
      )}
      {opened?.action === "delete" && (
        <DeleteBackupDialog id={opened.backup.id} what="this backup" onDone={onChange} onClose={close} />
      )}
      <SubmissionError of={submission} />
    </Panel>
  );
}

const schedule: Resource<BackupSchedule> = {
  noun: "schedule",
  contract,
  get: listBackups,
  within: "schedule",
  save: scheduleBackups,
  words: { edit: "Change the schedule…" },
  fields: { everyHours: { hint: "Leave it empty to back up only by hand." }, keep: {} },
};

/** How often the mesh is backed up, and how long backups are kept. */
function SchedulePanel({ list, onChange }: BackupsProperties) {
  const controls = useControls(schedule, { onChange });
  const { everyHours, keep } = list.schedule;
  const interval = everyHours === 1 ? "every hour" : `every ${everyHours} hours`;
  return (
    <Panel title="Schedule">
      <Facts
        facts={[
          ["Back up", everyHours === null ? "only by hand" : interval],
          ["Keep", keep === 1 ? "1 day" : `${keep} days`],
        ]}
      />
      <div class="resource-buttons">{controls.of(list.schedule)}</div>
      {controls.rest}
    </Panel>
  );
}
