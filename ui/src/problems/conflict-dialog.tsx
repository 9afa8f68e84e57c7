import {
  type ConflictView,
  discardConflict,
  getConflict,
  restoreConflict,
} from "@pi-controller/problems/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient } from "../context.ts";
import { ConfirmPassword } from "../forms/fields.tsx";
import { CONFIRMED, type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useSubmission } from "../forms/submission.tsx";
import { Author, Differences } from "../resources/differences.tsx";
import { useLoaded } from "../session/session-context.ts";

/** Compares a lost edit with the one in effect, and restores or discards it. */
export function ConflictDialog({ id, onClose, onDone }: DialogCallbacks & { readonly id: string }) {
  const client = useClient();
  const submission = useSubmission();
  const loaded = useLoaded((client, call) => client.call(getConflict, { id }, call));
  const [password, setPassword] = useState("");
  const { needsPassword = false, remedy } = loaded.value ?? {};
  const discard = async () => {
    await client.call(discardConflict, { id });
    onDone();
    onClose();
  };
  return (
    <FormDialog
      title="Restore the lost edit?"
      manual="concepts/conflicts"
      action="Restore edit"
      busyText="Saving…"
      wide
      submission={submission}
      disabled={remedy !== null || (needsPassword && password === "")}
      secondary={
        <Button
          text="Discard edit"
          look="danger"
          disabled={submission.busy || loaded.value === null}
          onClick={() => void submission.run(discard)}
        />
      }
      onSubmit={() => client.call(restoreConflict, { id, ...(needsPassword && { password }) }, CONFIRMED)}
      onDone={onDone}
      onClose={onClose}
    >
      <LoadedContent loaded={loaded}>{(conflict) => <Comparison conflict={conflict} />}</LoadedContent>
      {needsPassword && remedy === null && <ConfirmPassword value={password} onInput={setPassword} />}
    </FormDialog>
  );
}

function Comparison({ conflict }: { readonly conflict: ConflictView }) {
  const { kind, remedy, versions } = conflict;
  return (
    <div class="stack">
      <p>
        Lost: <b>{conflict.lost}</b>
        <Author {...versions.lost} />
      </p>
      <p>
        In effect: <b>{conflict.current}</b>
        <Author {...versions.current} />
      </p>
      <Differences
        noun={kind}
        before={versions.lost.content}
        after={versions.current.content}
        headings={["Lost edit", "In effect"]}
        empty="No setting differs."
      />
      <p>{remedy ?? "Restoring replaces the version in effect as a whole."}</p>
    </div>
  );
}
