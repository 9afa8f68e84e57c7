import { type BackupList, deleteBackup, type Trial } from "@pi-controller/backups/contract";
import { Ago } from "../components/time.tsx";
import { useClient } from "../context.ts";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";

const words = { running: "running…", passed: "passed", failed: "failed", skipped: "skipped" } as const;

/** Whether a backup was restored into a throw-away peer, and when. */
export function TrialState({ trial }: { readonly trial: Trial }) {
  const { at, problem, state } = trial;
  if (state === "running") return <span class="muted">{words.running}</span>;
  return (
    <>
      <span class={state === "failed" ? "problem" : ""}>{words[state]}</span>{" "}
      {state === "passed" && <Ago timestamp={at} />}
      {problem !== null && <small>{problem}</small>}
    </>
  );
}

interface DeleteBackupProperties extends DialogCallbacks {
  readonly id: string;
  /** As `this backup`. */
  readonly what: string;
}

/** Asks before a backup goes everywhere. */
export function DeleteBackupDialog({ id, what, ...dialog }: DeleteBackupProperties) {
  const client = useClient();
  return (
    <FormDialog
      title={`Delete ${what}?`}
      action="Delete"
      busyText="Deleting…"
      danger
      onSubmit={() => client.call(deleteBackup, { id })}
      {...dialog}
    >
      <p>It is deleted from all nodes and all backup targets. Files that you downloaded are not affected.</p>
    </FormDialog>
  );
}

/** What each panel of the backups page is given. */
export interface BackupsProperties {
  readonly list: BackupList;
  readonly onChange: () => void;
}
