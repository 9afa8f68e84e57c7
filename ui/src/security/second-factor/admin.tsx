import {
  getSecondFactorPolicy,
  requireSecondFactor,
  resetSecondFactor,
} from "@pi-controller/access/contract";
import type { SecondFactorRequirement, UserView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { Problem } from "../../components/loaded-content.tsx";
import { Section } from "../../components/panel.tsx";
import { useClient, useMayWithAuthority } from "../../context.ts";
import { SelectField } from "../../forms/fields.tsx";
import { CONFIRMED, ConfirmDialog, type DialogCallbacks, PasswordDialog } from "../../forms/form.tsx";
import { useLoaded } from "../../session/session-context.ts";

const texts: Readonly<Record<SecondFactorRequirement, string>> = {
  nobody: "A second factor is optional.",
  admins: "Admins must have a second factor.",
  everybody: "Everybody must have a second factor.",
};

/** Who must have a second factor. */
export function RequirementSection() {
  const loaded = useLoaded((peer, call) => peer.call(getSecondFactorPolicy, {}, call));
  const mayChange = useMayWithAuthority()("update", "users");
  const [changing, setChanging] = useState(false);
  const policy = loaded.value;
  return (
    <Section
      title="Second factor"
      manual="guides/users#require-a-second-factor"
      lead="Applies to logins with a password. API tokens, client certificates and OpenID logins need no code."
      actions={
        mayChange && policy !== null && <Button text="Set requirement" onClick={() => setChanging(true)} />
      }
    >
      <Problem text={loaded.error?.message} />
      {policy !== null && <p>{texts[policy.requiredOf]}</p>}
      {changing && policy !== null && (
        <RequirementDialog
          current={policy.requiredOf}
          onDone={loaded.reload}
          onClose={() => setChanging(false)}
        />
      )}
    </Section>
  );
}

function RequirementDialog({
  current,
  ...dialog
}: DialogCallbacks & { readonly current: SecondFactorRequirement }) {
  const client = useClient();
  const [requiredOf, setRequiredOf] = useState(current);
  return (
    <PasswordDialog
      title="Require a second factor"
      action="Save"
      busyText="Saving…"
      disabled={requiredOf === current}
      onSubmit={(password) => client.call(requireSecondFactor, { requiredOf, password }, CONFIRMED)}
      {...dialog}
    >
      <SelectField
        label="Required of"
        name="requiredOf"
        value={requiredOf}
        onChange={setRequiredOf}
        choices={[
          ["nobody", "Nobody"],
          ["admins", "Admins"],
          ["everybody", "Everybody"],
        ]}
        hint="Users who lack one can then only set one up, or stop outputs. That includes open pages, such as wall displays."
      />
    </PasswordDialog>
  );
}

export function ResetSecondFactorDialog({ user, ...dialog }: DialogCallbacks & { readonly user: UserView }) {
  const client = useClient();
  return (
    <ConfirmDialog
      title={`Reset the second factor of ${user.name}?`}
      action="Reset second factor"
      busyText="Resetting…"
      onSubmit={(password) => client.call(resetSecondFactor, { id: user.id, password }, CONFIRMED)}
      {...dialog}
    >
      <p>
        This ends the sessions of {user.name}, and their password is then enough to log in and set up a new
        second factor. Make sure that it is really them who asked.
      </p>
    </ConfirmDialog>
  );
}
