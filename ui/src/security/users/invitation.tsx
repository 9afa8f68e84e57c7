import { invitationUrl, type NewInvitation, reinviteUser, userStateOf } from "@pi-controller/access/contract";
import type { UserView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { CopyField } from "../../components/copy-field.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { QrCode } from "../../components/qr-code.tsx";
import { FromNow } from "../../components/time.tsx";
import { useClient } from "../../context.ts";
import { CONFIRMED, type DialogCallbacks, PasswordDialog } from "../../forms/form.tsx";
import { ownUrl } from "../../route/location.ts";
import "./invitation.css";
import { useTheftChoice } from "../signatures/theft-choice.tsx";

const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])$/;
const looks = { active: "alive", disabled: "left", invited: "unknown", "link expired": "suspect" } as const;

export function UserState({ user }: { readonly user: Pick<UserView, "disabled" | "invitation"> }) {
  const state = userStateOf(user);
  return <span class={`badge badge-${looks[state]}`}>{state}</span>;
}

/** Shows a new invitation as a QR code and a link. */
export function InvitationDialog({
  invitation,
  onClose,
}: Pick<DialogCallbacks, "onClose"> & { readonly invitation: NewInvitation }) {
  const { displayName, expiresAt, token } = invitation;
  // This page's address is right behind a proxy too, but another device cannot reach localhost.
  const isLocal = LOOPBACK.test(new URL(ownUrl).hostname) && invitation.url.startsWith("http");
  const url = isLocal ? invitation.url : invitationUrl(ownUrl, token);
  return (
    <Dialog title={`Invitation for ${displayName}`} manual="recipes/family" onClose={onClose} guarded>
      <div class="stack invitation">
        <p>
          Let {displayName} scan this code, or send the link privately: whoever opens it chooses the password.
          It works once, and expires <FromNow timestamp={expiresAt} />.
        </p>
        {LOOPBACK.test(new URL(url).hostname) && (
          <p class="notice">
            This link works only on the node itself. Other devices need the node’s network address in it.
          </p>
        )}
        <QrCode label="QR code of the link" text={url} />
        <CopyField label="Invitation link" text={url} />
        <div class="actions">
          <Button text="Done" onClick={onClose} />
        </div>
      </div>
    </Dialog>
  );
}

/** Replaces a lost link or a forgotten password with a new link. */
export function ReinviteDialog({
  onClose,
  onDone,
  user,
}: DialogCallbacks & { readonly user: Pick<UserView, "displayName" | "id" | "invitation" | "name"> }) {
  const client = useClient();
  const [invitation, setInvitation] = useState<NewInvitation | null>(null);
  const { id } = user;
  const { field, theft } = useTheftChoice(user.invitation === undefined);
  const create = async (password: string): Promise<void> => {
    setInvitation(await client.call(reinviteUser, { ...theft, id, password }, CONFIRMED));
    onDone();
  };
  if (invitation !== null) return <InvitationDialog invitation={invitation} onClose={onClose} />;
  return (
    <PasswordDialog
      title={`New link for ${user.displayName ?? user.name}`}
      action="Create link"
      busyText="Creating…"
      autoFocus
      onSubmit={create}
      onClose={onClose}
    >
      <p>
        {user.invitation === undefined
          ? "They choose a new password with it. Their present password, second factor, sessions and API tokens stop working at once."
          : "The earlier link stops working."}
      </p>
      {field}
    </PasswordDialog>
  );
}
