import { listUsers, removeUser } from "@pi-controller/access/contract";
import type { UserView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { type Column, LoadedTable } from "../../components/list-table.tsx";
import { Section } from "../../components/panel.tsx";
import { Ago } from "../../components/time.tsx";
import { forgetUserNames } from "../../components/user-name.tsx";
import { useClient, useIdentity, useMayWithAuthority } from "../../context.ts";
import { AddFamilyMemberButton } from "../../devices/access/add-family-member-button.tsx";
import { CONFIRMED } from "../../forms/form.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { LogoutDialog } from "../logins/logout-dialog.tsx";
import { RequirementSection, ResetSecondFactorDialog } from "../second-factor/admin.tsx";
import { RemovalDialog, type Theft } from "../signatures/theft-choice.tsx";
import { ReinviteDialog, UserState } from "./invitation.tsx";
import { ChangeUserDialog, CreateUserDialog } from "./user-dialogs.tsx";

export function UsersSection() {
  return (
    <>
      <UserList />
      <RequirementSection />
    </>
  );
}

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

function UserList() {
  const client = useClient();
  const identity = useIdentity();
  const loaded = useLoaded(async (peer, call) => (await peer.call(listUsers, {}, call)).items);
  const [creating, setCreating] = useState(false);
  const [changing, setChanging] = useState<UserView | null>(null);
  const [removing, setRemoving] = useState<UserView | null>(null);
  const [resetting, setResetting] = useState<UserView | null>(null);
  const [loggingOut, setLoggingOut] = useState<UserView | null>(null);
  const [inviting, setInviting] = useState<UserView | null>(null);
  const may = useMayWithAuthority();
  const saved = () => {
    forgetUserNames();
    loaded.reload();
    // The user may have changed their own roles.
    void identity.refresh();
  };
  const remove = (id: string, request: Theft & { readonly password: string }) =>
    client.call(removeUser, { ...request, id }, CONFIRMED).catch((error: unknown) => {
      // An admin may have been demoted despite the error.
      loaded.reload();
      throw error;
    });
  return (
    <Section
      title="Users"
      lead="Every user can log in on every node of the mesh."
      actions={
        may("create", "users") && (
          <div class="title-actions">
            <AddFamilyMemberButton />
            <Button text="New user" icon="plus" look="primary" onClick={() => setCreating(true)} />
          </div>
        )
      }
    >
      <LoadedTable
        label="Users"
        loaded={loaded}
        keyOf={({ id }) => id}
        empty={<p>No users yet.</p>}
        columns={columns}
        actions={(user) => (
          <>
            {may("update", "users", user.id) && (
              <Button text="Change" of={user.name} onClick={() => setChanging(user)} />
            )}
            {may("update", "users", user.id) && user.secondFactor !== undefined && !user.self && (
              <Button text="Reset second factor" of={user.name} onClick={() => setResetting(user)} />
            )}
            {may("update", "users", user.id) && !user.self && (
              <Button text="Log out" of={`${user.name} everywhere`} onClick={() => setLoggingOut(user)} />
            )}
            {may("update", "users", user.id) && !user.roles.includes("admin") && (
              <Button text="New link" of={`for ${user.name}`} onClick={() => setInviting(user)} />
            )}
            {may("delete", "users", user.id) && !user.self && (
              <Button text="Remove" of={user.name} look="danger" onClick={() => setRemoving(user)} />
            )}
          </>
        )}
      />
      {creating && <CreateUserDialog onDone={saved} onClose={() => setCreating(false)} />}
      {changing !== null && (
        <ChangeUserDialog user={changing} onDone={saved} onClose={() => setChanging(null)} />
      )}
      {inviting !== null && (
        <ReinviteDialog user={inviting} onDone={loaded.reload} onClose={() => setInviting(null)} />
      )}
      {resetting !== null && (
        <ResetSecondFactorDialog user={resetting} onDone={loaded.reload} onClose={() => setResetting(null)} />
      )}
      {loggingOut !== null && (
        <LogoutDialog user={loggingOut} onDone={loaded.reload} onClose={() => setLoggingOut(null)} />
      )}
      {removing !== null && (
        <RemovalDialog
          title={`Remove ${removing.name}?`}
          action="Remove user"
          busyText="Removing…"
          onClose={() => setRemoving(null)}
          onSubmit={(request) => remove(removing.id, request)}
          onDone={loaded.reload}
        >
          <RemovalEffects user={removing} />
        </RemovalDialog>
      )}
    </Section>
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
