import {
  backUpData,
  type DataBackup,
  type DataBackupPolicy,
  dataBackupPolicies,
  listDataBackups,
  restoreData,
  setDataBackupPolicy,
} from "@pi-controller/deployments/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Panel } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { formatBytes } from "../format/quantity.ts";
import { Checkbox } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useLatestOperation } from "../operations/use-operation.ts";
import type { Resource } from "../resources/resource.ts";
import { useControls } from "../resources/use-controls.tsx";
import { useLoaded, useNodes } from "../session/session-context.ts";
import { useAppChanges } from "./parts.tsx";

const policies: Resource<DataBackupPolicy> = {
  noun: "backup setting",
  contract: dataBackupPolicies.procedures,
  get: listDataBackups,
  within: "policy",
  save: setDataBackupPolicy,
  words: { edit: "Change" },
  titleOf: () => "the backup settings",
  fields: { enabled: {}, everyHours: {}, keep: {} },
};

/** The backups of a deployment's volumes and objects; nothing if it has neither. */
export function DataBackupsPanel({ id }: { readonly id: string }) {
  const [client, nodes, changes] = [useClient(), useNodes(), useAppChanges()];
  const mayChange = useMay()("create", "deployments");
  const latest = useLatestOperation(id);
  const { reload, value } = useLoaded(
    (peer, call) => peer.call(listDataBackups, { id }, call),
    [id, changes, latest.value?.state],
  );
  const [open, setOpen] = useState<DataBackup | "now" | null>(null);
  const controls = useControls(policies, { scope: { id }, onChange: reload });
  if (!value || value.dataSets.length === 0) return null;
  const { dataSets, items, policy } = value;
  const dialog = { onDone: latest.reload, onClose: () => setOpen(null) };
  const placeOf = ({ keeper, target }: DataBackup): string =>
    `${target === null ? "" : "a target of "}${nodes.find((node) => node.id === keeper)?.name ?? keeper}`;
  return (
    <>
      <Panel title="Backups" manual="reference/volumes-and-hosts#backups">
        <p class="muted">
          {policy.enabled
            ? `A backup is made every ${policy.everyHours} h, and ${policy.keep} are kept.`
            : "Backups are turned off."}
          {items.length === 0 && " There is none yet."}
        </p>
        {dataSets
          .filter(({ problem }) => problem !== null)
          .map(({ data, problem }) => (
            <p key={data} class="warning">
              The last backup of the {data} failed: {problem}
            </p>
          ))}
        {items.length > 0 && (
          <ListTable
            label="Backups"
            rows={items}
            keyOf={(backup) => backup.id}
            columns={[
              { label: "Made", cell: ({ at }) => <Ago timestamp={at} /> },
              { label: "Data", cell: ({ data }) => data },
              { label: "Size", cell: ({ bytes }) => formatBytes(bytes) },
              { label: "Stored on", cell: placeOf },
              { label: "Trial restore", cell: ({ testedAt }) => (testedAt === null ? "" : "passed") },
            ]}
            actions={(backup) =>
              mayChange && (
                <Button text="Restore" of={`backup ${backup.id}`} onClick={() => setOpen(backup)} />
              )
            }
          />
        )}
        <div class="resource-buttons">
          {mayChange && policy.enabled && <Button text="Back up now" onClick={() => setOpen("now")} />}
          {controls.of(policy)}
        </div>
        {controls.rest}
      </Panel>
      {latest.value?.subject.type === "deployment" && <LatestOperation latest={latest} />}
      {open === "now" && (
        <FormDialog
          {...dialog}
          title={`Back up ${id} now?`}
          action="Back up"
          busyText="Starting…"
          onSubmit={() => client.call(backUpData, { id })}
        >
          <p>A function with volumes is paused briefly, so that its files are consistent.</p>
        </FormDialog>
      )}
      {open !== null && open !== "now" && <RestoreDialog {...dialog} id={id} backup={open} />}
    </>
  );
}

function RestoreDialog({
  backup,
  id,
  ...dialog
}: DialogCallbacks & { readonly id: string; readonly backup: DataBackup }) {
  const client = useClient();
  const [replaceObjects, setReplaceObjects] = useState(false);
  return (
    <FormDialog
      {...dialog}
      title={`Restore the ${backup.data}?`}
      action="Restore"
      busyText="Starting…"
      danger
      onSubmit={() => client.call(restoreData, { id, backup: backup.id, replaceObjects })}
    >
      {backup.data.startsWith("objects") ? (
        <>
          <p>Missing objects are added from the backup.</p>
          <Checkbox value={replaceObjects} onChange={setReplaceObjects}>
            Also overwrite changed objects, and permanently delete newer ones
          </Checkbox>
        </>
      ) : (
        <p>
          The function restarts with the backup’s files, on another node if its own is down. The current files
          are kept on their node.
        </p>
      )}
    </FormDialog>
  );
}
