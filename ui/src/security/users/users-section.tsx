import * as contract from "@pi-controller/access/contract";
import type { UserView } from "@pi-controller/schema";
import type { ComponentChildren, ComponentType } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import type { Column } from "../../components/list-table.tsx";
import { Ago } from "../../components/time.tsx";
import { forgetUserNames } from "../../components/user-name.tsx";
import { useIdentity, useMayWithAuthority } from "../../context.ts";
import { AddFamilyMemberButton } from "../../devices/access/add-family-member-button.tsx";
import type { DialogCallbacks } from "../../forms/form.tsx";
import { resourceOf } from "../../resources/resource.ts";
import { ResourceList } from "../../resources/sections.tsx";
import { LogoutDialog } from "../logins/logout-dialog.tsx";
import { RequirementSection, ResetSecondFactorDialog } from "../second-factor/admin.tsx";
import { ReinviteDialog, UserState } from "./invitation.tsx";
import { userDraft, useUserForm } from "./user-form.tsx";

const columns: readonly Column<UserView>[] = [
  {
    label: "Name",
    cell: ({ name, displayName, self }) => (
      <>
        <b>{displayName ?? name}</b> {displayName !== undefined && <span class="muted">{name}</span>}{" "}
        {self && <span class="tag">you</span>}
      </>
    ),
  },
  { label: "Roles", cell: ({ roles }) => roles.join(", ") || <span class="muted">none</span> },
  { label: "State", cell: stateOf },
  { label: "Second factor", cell: secondFactorOf },
  {
    label: "Provider",
    cell: ({ oidcSubject }) =>
      oidcSubject === null ? <span class="muted">not linked</span> : <code>{oidcSubject}</code>,
  },
  { label: "Changed", cell: ({ updatedAt }) => <Ago timestamp={updatedAt} /> },
];

const users = resourceOf({
  noun: "user",
  contract,
  list: contract.listUsers,
  get: contract.getUser,
  create: contract.createUser,
  save: contract.updateUser,
  remove: contract.removeUser,
  isRemovalFinal: true,
  words: { add: "New user", edit: "Change", remove: "Remove" },
  draftOf: userDraft,
  titleOf: ({ name }) => name,
  mayRemove: ({ self }) => !self,
  columns,
  useForm: useUserForm,
  useRemoval: (user) => ({ fields: <RemovalEffects user={user} /> }),
});

type UserDialog = ComponentType<DialogCallbacks & { readonly user: UserView }>;

export function UsersSection() {
  const identity = useIdentity();
  const may = useMayWithAuthority();
  const [dialog, setDialog] = useState<ComponentChildren>(null);
  const onChange = () => {
    forgetUserNames();
    // The user may have changed their own roles.
    void identity.refresh();
  };
  const buttons = (user: UserView, onDone: () => void) => {
    const button = (text: string, of: string, Opened: UserDialog) => (
      <Button
        text={text}
        of={of}
        onClick={() => setDialog(<Opened user={user} onDone={onDone} onClose={() => setDialog(null)} />)}
      />
    );
    return (
      may("update", "users", user.id) && (
        <>
          {user.secondFactor !== undefined &&
            !user.self &&
            button("Reset second factor", user.name, ResetSecondFactorDialog)}
          {!user.self && button("Log out", `${user.name} everywhere`, LogoutDialog)}
          {!user.roles.includes("admin") && button("New link", `for ${user.name}`, ReinviteDialog)}
        </>
      )
    );
  };
  return (
    <>
      <ResourceList
        resource={users}
        title="Users"
        lead="Every user can log in on every node of the mesh."
        actions={may("create", "users") && <AddFamilyMemberButton />}
        rowActions={buttons}
        onChange={onChange}
      >
        {dialog}
      </ResourceList>
      <RequirementSection />
    </>
  );
}

function RemovalEffects({ user: { name, roles } }: { readonly user: UserView }) {
  return (
    <>
      <p>
        {name} can no longer log in, and their sessions, API tokens and client certificates stop working on
        all nodes. Their actions stay in the audit log.
      </p>
      {roles.includes("admin") && (
        <p>
          Removing an admin needs more than half of the nodes. Without them, {name} is only disabled and loses
          the admin role.
        </p>
      )}
    </>
  );
}

function stateOf(user: UserView) {
  return (
    <>
      <UserState user={user} />{" "}
      {user.canUnseal && !user.disabled && (
        <span class="tag" title="The password of this user unlocks the mesh authority">
          authority
        </span>
      )}
    </>
  );
}

function secondFactorOf({ secondFactor }: UserView) {
  if (secondFactor === undefined) return <span class="muted">off</span>;
  return (
    <>
      on <span class="muted">({secondFactor.recoveryCodesLeft} recovery codes)</span>
    </>
  );
}
