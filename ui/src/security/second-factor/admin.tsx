import {
  getSecondFactorPolicy,
  requireSecondFactor,
  resetSecondFactor,
} from "@pi-controller/access/contract";
import type { SecondFactorRequirement, UserView } from "@pi-controller/schema";
import { useClient } from "../../context.ts";
import { CONFIRMED, ConfirmDialog, type DialogCallbacks } from "../../forms/form.tsx";
import type { Resource } from "../../resources/resource.ts";
import { SettingSection } from "../../resources/sections.tsx";

const texts: Readonly<Record<SecondFactorRequirement, string>> = {
  nobody: "A second factor is optional.",
  admins: "Admins must have a second factor.",
  everybody: "Everybody must have a second factor.",
};

const requirement: Resource<{ readonly requiredOf: SecondFactorRequirement }> = {
  noun: "requirement",
  contract: {},
  get: getSecondFactorPolicy,
  save: requireSecondFactor,
  words: { edit: "Set requirement" },
  fields: {
    requiredOf: {
      choices: { nobody: "Nobody", admins: "Admins", everybody: "Everybody" },
      hint: "Users who lack one can then only set one up, or stop outputs. That includes open pages, such as wall displays.",
    },
  },
};

/** Who must have a second factor. */
export function RequirementSection() {
  return (
    <SettingSection
      resource={requirement}
      title="Second factor"
      manual="guides/users#require-a-second-factor"
      lead="Applies to logins with a password. API tokens, client certificates and OpenID logins need no code."
    >
      {({ requiredOf }) => <p>{texts[requiredOf]}</p>}
    </SettingSection>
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
