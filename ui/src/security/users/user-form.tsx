import { listRoles } from "@pi-controller/access/contract";
import { displayNameSchema, type UserChange, type UserView, userNamesOf } from "@pi-controller/schema";
import { useIdentity } from "../../context.ts";
import { Checkbox, Field, SelectField, toggledIn } from "../../forms/fields.tsx";
import { filledIn } from "../../forms/filled-in.ts";
import { NameField } from "../../forms/name-field.tsx";
import { NewPassword, newPasswordProblem } from "../../forms/new-password.tsx";
import { useProblems } from "../../forms/submission.tsx";
import type { FormParts, FormState } from "../../resources/resource.ts";
import { useLoaded } from "../../session/session-context.ts";
import { useTheftChoice } from "../signatures/theft-choice.tsx";

export function userDraft(user: UserView | undefined) {
  return {
    name: user?.name ?? "",
    displayName: user?.displayName ?? "",
    roles: (user?.roles ?? ["monitor"]) as readonly string[],
    disabled: user?.disabled ?? false,
    oidcSubject: user?.oidcSubject ?? "",
    setsPassword: user === undefined,
    entry: { password: "", repeated: "" },
  };
}

/** Creates a user with an initial password, or edits their roles, disables their login, or resets their password. */
export function useUserForm({
  change,
  draft,
  field,
  row: user,
}: FormState<UserView, ReturnType<typeof userDraft>>): FormParts {
  const provider = useIdentity().status.value?.oidc ?? null;
  const { entry, roles, setsPassword } = draft;
  const newPassword = setsPassword ? entry.password : "";
  const changes = user && changesOf(user, { ...draft, newPassword });
  const withdraws =
    user !== undefined &&
    (setsPassword ||
      changes?.disabled === true ||
      user.roles.some((role) => !roles.includes(role)) ||
      (user.oidcSubject !== null && changes?.oidcSubject !== undefined));
  const { field: theftField, theft } = useTheftChoice(withdraws);
  const isIncomplete = setsPassword && newPasswordProblem(entry) !== null;
  const shared = (
    <>
      <NameField label="Full name (optional)" schema={displayNameSchema} {...field("displayName")} />
      <RoleChoice chosen={roles} onChange={field("roles").onChange} />
      {provider !== null && (
        <Field
          label={`Subject at ${provider.label} (optional)`}
          {...field("oidcSubject")}
          code
          hint="Lets the user also log in through the provider."
        />
      )}
    </>
  );
  const password = (label: string) => (
    <NewPassword label={label} entry={entry} onChange={field("entry").onChange} context={[draft.name]} />
  );
  if (user === undefined) {
    const optional = filledIn({
      displayName: draft.displayName.trim(),
      oidcSubject: draft.oidcSubject.trim(),
    });
    return {
      action: "Create user",
      busyText: "Creating…",
      disabled: isIncomplete,
      input: { ...userNamesOf(draft.name), ...optional, roles, newPassword },
      fields: (
        <>
          <NameField
            label="User name"
            schema={displayNameSchema}
            {...field("name")}
            autoFocus
            placeholder="Ann"
          />
          {shared}
          {password("Initial password")}
          <p class="hint">Give it to the user in person. They should change it after their first login.</p>
        </>
      ),
    };
  }
  return {
    disabled: isIncomplete || Object.keys(changes ?? {}).length === 0,
    input: { ...changes, ...theft },
    fields: (
      <>
        {shared}
        <SelectField
          label="Login"
          value={draft.disabled ? "disabled" : "allowed"}
          onChange={(value) => change({ disabled: value === "disabled" })}
          choices={[
            ["allowed", "Can log in"],
            ["disabled", "Disabled: sessions and tokens stop working"],
          ]}
          name="disabled"
        />
        {user.self ? (
          <p class="hint">To change your own password, use the menu at the top: it keeps your API tokens.</p>
        ) : (
          <Checkbox {...field("setsPassword")}>
            <b>Reset password</b>{" "}
            <span class="muted">
              Ends all sessions and API tokens of this user
              {user.secondFactor && ", and removes their second factor"}.
            </span>
          </Checkbox>
        )}
        {setsPassword && password("New password")}
        {theftField}
      </>
    ),
  };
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
