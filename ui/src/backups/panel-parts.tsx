import { type BackupList, deleteBackup, type Trial } from "@pi-controller/backups/contract";
import { Ago } from "../components/time.tsx";
import { useClient } from "../context.ts";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";

const words = { running: "running…", passed: "passed", failed: "failed", skipped: "skipped" } as const;

/** The result of a backup's trial restore into a temporary peer. */
export function TrialState({ trial }: { readonly trial: Trial }) {
  const { at, problem, state } = trial;
  if (state === "running") return <span class="muted">{words.running}</span>;
  return (
    <>
      <span class={state === "failed" ? "problem" : ""}>{words[state]}</span>{" "}
      {state === "passed" && <Ago timestamp={at} />}
      {problem !== null && <small class="trial-problem">{problem}</small>}
    </>
  );
}

interface DeleteBackupProperties extends DialogCallbacks {
  readonly id: string;
  /** For the title, such as `this backup`. */
  readonly what: string;
}

/** Asks for confirmation, then deletes every copy of a backup. */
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

/** The properties of every panel on the Backups page. */
export interface BackupsProperties {
  readonly list: BackupList;
  readonly onChange: () => void;
}
