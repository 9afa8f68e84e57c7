import {
  type LogoutResult,
  listLogins,
  logOutEverywhere,
  logOutUser,
  logoutTexts,
} from "@pi-controller/access/contract";
import type { UserView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { DoneDialog } from "../../components/dialog.tsx";
import { useClient, usePrincipal } from "../../context.ts";
import { Checkbox } from "../../forms/fields.tsx";
import { CONFIRMED, type DialogCallbacks, PasswordDialog } from "../../forms/form.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { securityPath } from "../paths.ts";
import { useTheftChoice } from "../signatures/theft-choice.tsx";

interface Subject {
  /** By default, the user who is logged in. */
  readonly user?: Pick<UserView, "id" | "name"> | undefined;
}

export function LogoutDialog({ user, onClose, onDone }: Subject & DialogCallbacks) {
  const client = useClient();
  const [revokeTokens, setRevokeTokens] = useState(false);
  const [result, setResult] = useState<LogoutResult | null>(null);
  const { field, theft } = useTheftChoice(revokeTokens);
  const logOut = async (password: string) => {
    const request = { ...theft, password, revokeTokens };
    setResult(
      user === undefined
        ? await client.call(logOutEverywhere, { ...request, keepCurrent: true }, CONFIRMED)
        : await client.call(logOutUser, { ...request, id: user.id }, CONFIRMED),
    );
    onDone();
  };
  if (result !== null) {
    return (
      <DoneDialog title="Logged out everywhere" onClose={onClose}>
        <LogoutOutcome result={result} onLeave={onClose} />
      </DoneDialog>
    );
  }
  return (
    <PasswordDialog
      title={user === undefined ? "Log out everywhere?" : `Log ${user.name} out everywhere?`}
      action="Log out everywhere"
      busyText="Logging out…"
      danger
      autoFocus
      onSubmit={logOut}
      onClose={onClose}
    >
      <p>
        This ends {user === undefined ? "all your sessions except this one" : "all their sessions"}, even on
        nodes that are off. Jobs, rules and settings from those sessions keep working.
      </p>
      <Checkbox value={revokeTokens} onChange={setRevokeTokens}>
        Also revoke tokens, including logins of pictl
      </Checkbox>
      {revokeTokens && <RevocationEffects user={user} />}
      {field}
    </PasswordDialog>
  );
}

/** Names the tokens that are about to be revoked. */
export function RevocationEffects({ user }: Subject) {
  const { canUnseal } = usePrincipal();
  const { value } = useLoaded((peer, call) =>
    peer.call(listLogins, user === undefined ? {} : { all: "true" }, call),
  );
  if (value === null) return null;
  const revoked = value.items
    .filter(({ current, userId }) => !current && (user === undefined || userId === user.id))
    .filter(({ kind }) => kind === "api-token" || (kind === "client-certificate" && canUnseal));
  if (revoked.length === 0) return <p class="muted">There are no tokens to revoke.</p>;
  return <p class="warning">This revokes {revoked.map(({ name }) => name).join(", ")}.</p>;
}

export function LogoutOutcome({
  result,
  onLeave,
}: {
  readonly result: LogoutResult;
  readonly onLeave: () => void;
}) {
  return (
    <>
      {logoutTexts(result).join(" ")}{" "}
      {result.lapsedRecords > 0 && (
        <a href={securityPath("signatures")} onClick={onLeave}>
          Review and renew
        </a>
      )}
    </>
  );
}
