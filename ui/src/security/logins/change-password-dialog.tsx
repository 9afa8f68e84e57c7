import { changePassword, type LogoutResult, logOutEverywhere } from "@pi-controller/access/contract";
import { parseInput, passwordChangeSchema } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { DoneDialog } from "../../components/dialog.tsx";
import { useClient, useIdentity } from "../../context.ts";
import { Checkbox, ConfirmPassword } from "../../forms/fields.tsx";
import { CONFIRMED, FormDialog } from "../../forms/form.tsx";
import { NewPassword, newPasswordProblem } from "../../forms/new-password.tsx";
import { useSubmission } from "../../forms/submission.tsx";
import { securityPath } from "../paths.ts";
import { LogoutOutcome, RevocationEffects } from "./logout-dialog.tsx";

export function ChangePasswordDialog({ onClose }: { readonly onClose: () => void }) {
  const client = useClient();
  const identity = useIdentity();
  const userName = identity.principal.value?.userName ?? "";
  const [password, setPassword] = useState("");
  const [entry, setEntry] = useState({ password: "", repeated: "" });
  const [revokeTokens, setRevokeTokens] = useState(false);
  const [logout, setLogout] = useState<LogoutResult | null>(null);
  const [done, setDone] = useState(false);
  const revocation = useSubmission();
  const revoke = async () => {
    const request = { password: entry.password, revokeTokens, keepCurrent: true, stolen: true };
    setLogout(await client.call(logOutEverywhere, request, CONFIRMED));
  };
  const change = async () => {
    const request = parseInput(passwordChangeSchema, { password, newPassword: entry.password }, "password");
    await client.call(changePassword, request, CONFIRMED);
    // In this order, a thief cannot create another token with the old password.
    if (revokeTokens) await revocation.run(revoke);
    setDone(true);
    await identity.refresh();
  };
  if (done) {
    return (
      <DoneDialog title="Password changed" onClose={onClose}>
        Use the new password on every node from now on. Your other sessions have ended. If the old one may
        have been stolen,{" "}
        <a href={securityPath("signatures")} onClick={onClose}>
          review what was signed in your name
        </a>
        . {logout !== null && <LogoutOutcome result={logout} onLeave={onClose} />}
        {revocation.error !== null && (
          <span class="problem">
            Your tokens were not revoked ({revocation.error.message}). Revoke them under My sessions.
          </span>
        )}
      </DoneDialog>
    );
  }
  return (
    <FormDialog
      title="Change password"
      action="Change password"
      busyText="Changing…"
      disabled={password === "" || newPasswordProblem(entry) !== null}
      onSubmit={change}
      onClose={onClose}
    >
      <p>
        This ends your other sessions on all nodes. Your API tokens keep working, so revoke them too if the
        password may have been stolen.
      </p>
      <ConfirmPassword value={password} onInput={setPassword} autoFocus />
      <NewPassword label="New password" entry={entry} onChange={setEntry} context={[userName]} />
      <Checkbox value={revokeTokens} onChange={setRevokeTokens}>
        Log out everywhere else, and revoke my tokens
      </Checkbox>
      {revokeTokens && <RevocationEffects />}
      {revokeTokens && <p class="muted">What they have set up may stop until you have reviewed it.</p>}
    </FormDialog>
  );
}
