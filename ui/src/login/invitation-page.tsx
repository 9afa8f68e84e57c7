import type { Invitation } from "@pi-controller/access/contract";
import { MeshError } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { StartPage } from "../components/pages.tsx";
import { useIdentity } from "../context.ts";
import { Checkbox, FieldFrame } from "../forms/fields.tsx";
import { CONFIRMED, Form } from "../forms/form.tsx";
import { NewPassword, newPasswordProblem } from "../forms/new-password.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { fullClient } from "../full-client.ts";
import { fragment, redirect } from "../route/location.ts";

const { session } = fullClient;

/** The token stays in the address until it is used, so that the link survives a reload or a move to another browser. */
export function InvitationPage() {
  // A link that is copied from a message may bring punctuation along.
  const token = /[\da-f]+/.exec(fragment.value)?.[0] ?? "";
  return <Welcome key={token} token={token} />;
}

function Welcome({ token }: { readonly token: string }) {
  const [invitation, setInvitation] = useState<Invitation | null>(null);
  const lookup = useSubmission();
  useEffect(() => void lookup.run(async () => setInvitation(await session.findInvitation(token))), []);
  return (
    <StartPage title={invitation === null ? "Invitation" : `Welcome, ${invitation.displayName}`}>
      <SubmissionError of={lookup} />
      {invitation !== null && <PasswordForm invitation={invitation} token={token} />}
      <p>
        <a href="./">I already have a password</a>
      </p>
    </StartPage>
  );
}

function PasswordForm({
  invitation: { displayName, userName },
  token,
}: {
  readonly invitation: Invitation;
  readonly token: string;
}) {
  const identity = useIdentity();
  const [entry, setEntry] = useState({ password: "", repeated: "" });
  const [remember, setRemember] = useState(true);
  const current = identity.principal.value;
  const accept = async (): Promise<void> => {
    await session.acceptInvitation({ token, newPassword: entry.password }, CONFIRMED);
    identity.lastUserName.value = displayName;
    try {
      await identity.login({ userName, password: entry.password, remember });
    } catch (error) {
      // The password is set, so the login page is the place to try again.
      if (!(error instanceof MeshError)) throw error;
    }
    redirect("./");
  };
  return (
    <section class="panel" aria-label="Choose a password">
      <Form
        action="Save and log in"
        busyText="Saving…"
        disabled={newPasswordProblem(entry) !== null}
        onSubmit={accept}
      >
        {current !== null && current.userName !== userName && (
          <p class="warning">
            This uses the link up, and logs {current.displayName ?? current.userName} out of this browser.
          </p>
        )}
        {/* Password managers save this name. */}
        <FieldFrame
          label="User name"
          hint={displayName === userName ? undefined : `You can also log in as ${displayName}.`}
        >
          {(attributes) => (
            <input {...attributes} type="text" autoComplete="username" value={userName} readOnly />
          )}
        </FieldFrame>
        <NewPassword
          label="New password"
          entry={entry}
          onChange={setEntry}
          context={[displayName, userName]}
        />
        {(identity.status.value?.rememberDays ?? 0) > 0 && (
          <Checkbox value={remember} onChange={setRemember}>
            Keep me logged in
          </Checkbox>
        )}
      </Form>
    </section>
  );
}
