import {
  type BackupPart,
  type BackupView,
  type PartRestoreResult,
  restoreBackupPart,
} from "@pi-controller/backups/contract";
import { parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { useClient } from "../context.ts";
import { formatMoment } from "../format/time.ts";
import { Checkbox, ConfirmPassword, Field, PasswordField, SelectField, toggledIn } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { FormDialog } from "../forms/form.tsx";

const parts = [
  ["settings", "Quotas and the policy for pins"],
  ["nodes", "Names and labels of nodes"],
  ["users", "Users and roles"],
] as const satisfies readonly (readonly [BackupPart, string])[];

/** Each password is worked out on a Pi. */
const WITHIN_MS = 120_000;

interface Properties {
  readonly backup: BackupView;
  readonly onClose: () => void;
}

/** Puts one thing back: shows what is otherwise than in the backup first, to choose from. */
export function RestorePartDialog({ backup, onClose }: Properties) {
  const client = useClient();
  const [part, setPart] = useState<BackupPart>("settings");
  const [kitKey, setKitKey] = useState("");
  const [password, setPassword] = useState("");
  const [newPassword, setNewPassword] = useState("");
  const [result, setResult] = useState<PartRestoreResult | null>(null);
  const [left, setLeft] = useState<readonly string[]>([]);
  const planned = (result?.changes ?? []).filter(({ state }) => state === "planned");
  const chosen = [...new Set(planned.map(({ name }) => name))].filter((name) => !left.includes(name));
  const isPlan = planned.length > 0;
  const ask = async (dryRun: boolean) => {
    const request = {
      ...{ id: backup.id, part, kitKey, dryRun },
      ...(dryRun ? {} : { names: chosen }),
      ...(part === "users" ? filledIn({ password, newPassword }) : {}),
    };
    const input = parseInput(restoreBackupPart.input, request, "restore");
    setResult(await client.call(restoreBackupPart, input, { timeoutMs: WITHIN_MS }));
  };
  const startAnew =
    <T,>(set: (value: T) => void) =>
    (value: T) => {
      set(value);
      setResult(null);
      setLeft([]);
    };
  return (
    <FormDialog
      title="Restore a part"
      action={isPlan ? "Restore" : "Show what would change"}
      busyText={isPlan ? "Restoring…" : "Comparing…"}
      cancel={result === null || isPlan ? "Cancel" : "Close"}
      wide
      danger={isPlan}
      disabled={kitKey.trim() === "" || (isPlan && chosen.length === 0)}
      onSubmit={() => ask(!isPlan)}
      onClose={onClose}
    >
      <p>As it was on {formatMoment(backup.madeAt)}. Everything else stays as it is.</p>
      <SelectField label="What to restore" value={part} onChange={startAnew(setPart)} choices={parts} />
      <Field
        label="Key of the emergency kit"
        value={kitKey}
        onInput={startAnew(setKitKey)}
        code
        placeholder="AGE-SECRET-KEY-1…"
        name="kitKey"
      />
      {part === "users" && isPlan && (
        <>
          <ConfirmPassword value={password} onInput={setPassword} />
          <PasswordField
            label="New password for users who were deleted"
            value={newPassword}
            onInput={setNewPassword}
            kind="new-password"
            name="newPassword"
          />
        </>
      )}
      {result !== null && (
        <div role="status">
          {result.changes.length === 0 && <p>All is as it was then: there is nothing to restore.</p>}
          {result.changes.map(({ change, name, problem, state }) =>
            state === "planned" ? (
              <Checkbox
                key={name + change}
                value={!left.includes(name)}
                onChange={() => setLeft(toggledIn(left, name))}
              >
                <b>{name}</b> <small>{change}</small>
              </Checkbox>
            ) : (
              <p key={name + change} class={problem === null ? "" : "problem"}>
                <b>{name}</b>: {problem ?? `done. ${change}`}
              </p>
            ),
          )}
        </div>
      )}
    </FormDialog>
  );
}
