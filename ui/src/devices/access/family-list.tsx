import {
  getRole,
  listRoles,
  listUsers,
  putRole,
  removeRole,
  removeUser,
  roleHistory,
} from "@pi-controller/access/contract";
import type { RoleView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { LoadedTable } from "../../components/list-table.tsx";
import { Section } from "../../components/panel.tsx";
import { useClient, useMayWithAuthority } from "../../context.ts";
import { CONFIRMED, type DialogCallbacks } from "../../forms/form.tsx";
import { EditDialog } from "../../resources/dialogs.tsx";
import { resourceOf } from "../../resources/resource.ts";
import { RemovalDialog, type Theft } from "../../security/signatures/theft-choice.tsx";
import { ReinviteDialog, UserState } from "../../security/users/invitation.tsx";
import { useChanges, useLoaded } from "../../session/session-context.ts";
import type { ListedDevice } from "../live/device-store.ts";
import {
  type DeviceAccess,
  type FamilyMember,
  familyMembers,
  isIncomplete,
  type MemberRights,
  memberRules,
} from "./device-access.ts";
import { MemberFields } from "./member-fields.tsx";

/** An invitation that is accepted on another node may cause no event here. */
const POLL_EVERY_REFRESHES = 3;

/** The family members with their devices, and the buttons that change or remove one. */
export function FamilyList({ devices }: { readonly devices: readonly ListedDevice[] }) {
  const may = useMayWithAuthority();
  const changes = useChanges(({ type }) => type === "security.user.changed", POLL_EVERY_REFRESHES);
  const loaded = useLoaded(
    async (client, call) => {
      const [users, roles] = await Promise.all([
        client.call(listUsers, {}, call),
        client.call(listRoles, {}, call),
      ]);
      return familyMembers(users.items, roles.items);
    },
    [changes],
  );
  const [inviting, setInviting] = useState<FamilyMember | null>(null);
  const [changing, setChanging] = useState<FamilyMember | null>(null);
  const [removing, setRemoving] = useState<FamilyMember | null>(null);
  return (
    <Section
      title="Members"
      lead="Each member sees and operates only their own devices. Users with other roles are on the Security page."
    >
      <LoadedTable
        label="Family members"
        loaded={loaded}
        keyOf={({ user }) => user.id}
        empty={<p>No family members yet.</p>}
        columns={[
          { label: "Name", cell: ({ user }) => <b>{nameOf(user)}</b> },
          { label: "State", cell: ({ user }) => <UserState user={user} /> },
          { label: "Devices", cell: ({ access }) => devicesText(access, devices) },
          { label: "Emergency stop", cell: ({ mayStop }) => (mayStop ? "Allowed" : "Not allowed") },
        ]}
        actions={(member) => (
          <>
            {may("update", "roles", member.role.name) && (
              <Button text="Change" of={nameOf(member.user)} onClick={() => setChanging(member)} />
            )}
            {may("update", "users", member.user.id) && (
              <Button text="New link" of={`for ${nameOf(member.user)}`} onClick={() => setInviting(member)} />
            )}
            {may("delete", "users", member.user.id) && (
              <Button
                text="Remove"
                of={nameOf(member.user)}
                look="danger"
                onClick={() => setRemoving(member)}
              />
            )}
          </>
        )}
      />
      {changing !== null && (
        <ChangeDialog member={changing} onDone={loaded.reload} onClose={() => setChanging(null)} />
      )}
      {inviting !== null && (
        <ReinviteDialog user={inviting.user} onDone={loaded.reload} onClose={() => setInviting(null)} />
      )}
      {removing !== null && (
        <RemoveDialog member={removing} onDone={loaded.reload} onClose={() => setRemoving(null)} />
      )}
    </Section>
  );
}

function nameOf({ displayName, name }: FamilyMember["user"]): string {
  return displayName ?? name;
}

function devicesText({ names, scope }: DeviceAccess, devices: readonly ListedDevice[]): string {
  if (scope === "all") return "All devices";
  if (names.length === 0) return "No devices";
  return names.map((name) => devices.find((device) => device.name === name)?.displayName ?? name).join(", ");
}

interface DialogProperties extends DialogCallbacks {
  readonly member: FamilyMember;
}

/** A member's devices are the rules of their own role. */
function ChangeDialog({ member, ...dialog }: DialogProperties) {
  const resource = resourceOf({
    noun: "role",
    contract: { history: roleHistory },
    get: getRole,
    save: putRole,
    draftOf(role: RoleView | undefined): MemberRights {
      const roles = role === undefined ? [] : [role];
      const [{ access, mayStop, others } = member] = familyMembers(
        [{ ...member.user, roles: [member.role.name] }],
        roles,
      );
      return { access, mayStop, others };
    },
    useForm({ change, draft, row }) {
      const rules = memberRules(draft);
      return {
        title: `Change the devices of ${nameOf(member.user)}`,
        disabled: isIncomplete(draft.access),
        input: { description: row?.description, rules },
        fields: <MemberFields value={draft} onChange={change} />,
      };
    },
  });
  return (
    <EditDialog
      resource={resource}
      row={{ ...member.role, rules: memberRules(member), builtIn: false }}
      {...dialog}
    />
  );
}

function RemoveDialog({ member: { role, user }, ...dialog }: DialogProperties) {
  const client = useClient();
  const remove = async ({ password, ...theft }: Theft & { readonly password: string }): Promise<void> => {
    await client.call(removeUser, { ...theft, id: user.id, password }, CONFIRMED);
    // The member is gone even if this fails. A role that is left over gives nobody access.
    await Promise.allSettled([client.call(removeRole, { name: role.name, password }, CONFIRMED)]);
  };
  return (
    <RemovalDialog
      title={`Remove ${nameOf(user)}?`}
      action="Remove member"
      busyText="Removing…"
      onSubmit={remove}
      {...dialog}
    >
      <p>
        {nameOf(user)} is logged out everywhere, and can no longer log in or use their link. The devices stay
        as they are.
      </p>
    </RemovalDialog>
  );
}
