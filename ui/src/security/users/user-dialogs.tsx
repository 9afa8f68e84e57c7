import { createUser, getUser, listRoles, updateUser } from "@pi-controller/access/contract";
import {
  displayNameSchema,
  parseInput,
  type UserChange,
  type UserView,
  userChangeSchema,
  userCreationSchema,
  userNamesOf,
} from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { useClient, useIdentity } from "../../context.ts";
import { Checkbox, Field, SelectField, toggledIn, useDraft } from "../../forms/fields.tsx";
import { filledIn } from "../../forms/filled-in.ts";
import { CONFIRMED, type DialogCallbacks, PasswordDialog } from "../../forms/form.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { NewPassword, newPasswordProblem } from "../../forms/new-password.tsx";
import { useRevisedSave, WithLatest } from "../../forms/revision.tsx";
import { useProblems } from "../../forms/submission.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { useTheftChoice } from "../signatures/theft-choice.tsx";

/** Creates a user with an initial password. */
export function CreateUserDialog(dialog: DialogCallbacks) {
  const client = useClient();
  const provider = useIdentity().status.value?.oidc ?? null;
  const [draft, field] = useDraft({ name: "", displayName: "", subject: "" });
  const [roles, setRoles] = useState<readonly string[]>(["monitor"]);
  const [entry, setEntry] = useState({ password: "", repeated: "" });
  const create = async (password: string) => {
    const creation = {
      ...userNamesOf(draft.name),
      ...(draft.displayName.trim() === "" ? {} : { displayName: draft.displayName }),
      roles,
      newPassword: entry.password,
      ...filledIn({ oidcSubject: draft.subject.trim() }),
      password,
    };
    await client.call(createUser, parseInput(userCreationSchema, creation, "user"), CONFIRMED);
  };
  return (
    <PasswordDialog
      title="New user"
      action="Create user"
      busyText="Creating…"
      disabled={newPasswordProblem(entry) !== null}
      onSubmit={create}
      {...dialog}
    >
      <NameField
        label="User name"
        schema={displayNameSchema}
        {...field("name")}
        autoFocus
        placeholder="Ann"
      />
      <NameField label="Full name (optional)" schema={displayNameSchema} {...field("displayName")} />
      <RoleChoice chosen={roles} onChange={setRoles} />
      <NewPassword label="Initial password" entry={entry} onChange={setEntry} context={[draft.name]} />
      <p class="hint">Give it to the user in person. They should change it after their first login.</p>
      {provider !== null && (
        <Field
          label={`Subject at ${provider.label} (optional)`}
          {...field("subject", "oidcSubject")}
          code
          hint="Lets the user also log in through the provider."
        />
      )}
    </PasswordDialog>
  );
}

interface ChangeUserProperties extends DialogCallbacks {
  readonly user: UserView;
}

/** Edits a user's roles, disables their login, or resets their password. */
export function ChangeUserDialog({ user: { id }, ...dialog }: ChangeUserProperties) {
  return (
    <WithLatest load={(peer, call) => peer.callWithRevision(getUser, { id }, call)} onClose={dialog.onClose}>
      {(user, revision) => <ChangeUserForm user={user} revision={revision} {...dialog} />}
    </WithLatest>
  );
}

function ChangeUserForm({
  user,
  revision,
  ...dialog
}: ChangeUserProperties & { readonly revision: string | null }) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const provider = useIdentity().status.value?.oidc ?? null;
  const [draft, field, setDraft] = useDraft<Omit<UserDraft, "newPassword">>({
    displayName: user.displayName ?? "",
    roles: user.roles,
    disabled: user.disabled,
    oidcSubject: user.oidcSubject ?? "",
  });
  const [resetting, setResetting] = useState(false);
  const [entry, setEntry] = useState({ password: "", repeated: "" });
  const changes = changesOf(user, { ...draft, newPassword: resetting ? entry.password : "" });
  const withdraws =
    resetting ||
    changes.disabled === true ||
    user.roles.some((role) => !draft.roles.includes(role)) ||
    (user.oidcSubject !== null && changes.oidcSubject !== undefined);
  const { field: theftField, theft } = useTheftChoice(withdraws);
  const save = async (password: string) => {
    const change = parseInput(userChangeSchema, { ...changes, password }, "change");
    await revised((options) =>
      client.call(updateUser, { ...change, ...theft, id: user.id }, { ...CONFIRMED, ...options }),
    );
  };
  return (
    <PasswordDialog
      title={`Change ${user.displayName ?? user.name}`}
      action="Save"
      busyText="Saving…"
      disabled={Object.keys(changes).length === 0 || (resetting && newPasswordProblem(entry) !== null)}
      onSubmit={save}
      {...dialog}
    >
      <NameField label="Full name (optional)" schema={displayNameSchema} {...field("displayName")} />
      <RoleChoice chosen={draft.roles} onChange={(roles) => setDraft({ ...draft, roles })} />
      <SelectField
        label="Login"
        value={draft.disabled ? "disabled" : "allowed"}
        onChange={(value) => setDraft({ ...draft, disabled: value === "disabled" })}
        choices={[
          ["allowed", "Can log in"],
          ["disabled", "Disabled: sessions and tokens stop working"],
        ]}
        name="disabled"
      />
      {provider !== null && (
        <Field label={`Subject at ${provider.label} (optional)`} {...field("oidcSubject")} code />
      )}
      {user.self ? (
        <p class="hint">To change your own password, use the menu at the top: it keeps your API tokens.</p>
      ) : (
        <Checkbox value={resetting} onChange={setResetting}>
          <b>Reset password</b>{" "}
          <span class="muted">
            Ends all sessions and API tokens of this user
            {user.secondFactor && ", and removes their second factor"}.
          </span>
        </Checkbox>
      )}
      {resetting && (
        <NewPassword label="New password" entry={entry} onChange={setEntry} context={[user.name]} />
      )}
      {theftField}
    </PasswordDialog>
  );
}

/** The form values of a user. An empty string means none. */
interface UserDraft {
  readonly displayName: string;
  readonly roles: readonly string[];
  readonly disabled: boolean;
  readonly oidcSubject: string;
  readonly newPassword: string;
}

/** Only the changed fields, so that a concurrent edit of the others is not overwritten. */
export function changesOf(user: UserView, draft: UserDraft): Omit<UserChange, "password"> {
  const subject = draft.oidcSubject.trim() || null;
  const displayName = draft.displayName.trim() || null;
  const sameRoles = [...draft.roles].sort().join() === [...user.roles].sort().join();
  return {
    ...(displayName === (user.displayName ?? null) ? {} : { displayName }),
    ...(sameRoles ? {} : { roles: [...draft.roles] }),
    ...(draft.disabled === user.disabled ? {} : { disabled: draft.disabled }),
    ...(subject === user.oidcSubject ? {} : { oidcSubject: subject }),
    ...(draft.newPassword === "" ? {} : { newPassword: draft.newPassword }),
  };
}

interface RoleChoiceProperties {
  readonly chosen: readonly string[];
  readonly onChange: (roles: readonly string[]) => void;
}

function RoleChoice({ chosen, onChange }: RoleChoiceProperties) {
  const loaded = useLoaded(async (peer, call) => (await peer.call(listRoles, {}, call)).items);
  const problem = useProblems("roles").problemUnder("roles");
  const known = loaded.value ?? [];
  // Lists deleted roles that the user still has, so that they can be unticked.
  const gone =
    loaded.value === null ? [] : chosen.filter((name) => !known.some((role) => role.name === name));
  const choices = [...known, ...gone.map((name) => ({ name, description: "no longer exists" }))];
  return (
    <fieldset class="roles">
      <legend>Roles</legend>
      {choices.map(({ name, description }) => (
        <Checkbox key={name} value={chosen.includes(name)} onChange={() => onChange(toggledIn(chosen, name))}>
          <b>{name}</b> <span class="muted">{description}</span>
        </Checkbox>
      ))}
      {loaded.error !== null && <p class="problem">{loaded.error.message}</p>}
      {problem !== undefined && <p class="problem">{problem}</p>}
    </fieldset>
  );
}
