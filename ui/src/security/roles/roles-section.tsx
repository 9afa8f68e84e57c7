import { listRoles, putRole, removeRole } from "@pi-controller/access/contract";
import { parseInput, type RoleView, roleChangeSchema, roleNameSchema } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import * as z from "zod";
import { Button } from "../../components/button.tsx";
import { LoadedTable } from "../../components/list-table.tsx";
import { List, Section } from "../../components/panel.tsx";
import { useClient, useMayWithAuthority } from "../../context.ts";
import {
  type DeviceAccess,
  isIncomplete,
  rulesFor,
  splitDeviceAccess,
} from "../../devices/access/device-access.ts";
import { DeviceAccessField } from "../../devices/access/device-access-field.tsx";
import { Field, useDraft } from "../../forms/fields.tsx";
import { CONFIRMED, ConfirmDialog, type DialogCallbacks, PasswordDialog } from "../../forms/form.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { RuleEditor } from "./rule-editor.tsx";
import { addDraft, draftsOf, rulesOf, ruleText } from "./rules.ts";

/** Built-in and custom roles. */
export function RolesSection() {
  const client = useClient();
  const loaded = useLoaded(async (peer, call) => (await peer.call(listRoles, {}, call)).items);
  const [editing, setEditing] = useState<RoleView | "new" | null>(null);
  const [removing, setRemoving] = useState<RoleView | null>(null);
  const may = useMayWithAuthority();
  return (
    <Section
      title="Roles"
      manual="concepts/rights"
      lead="Users have the rights of all their roles combined."
      actions={
        may("update", "roles") && (
          <Button text="New role" icon="plus" look="primary" onClick={() => setEditing("new")} />
        )
      }
    >
      <LoadedTable
        label="Roles"
        loaded={loaded}
        keyOf={({ name }) => name}
        empty={<p>No roles yet.</p>}
        columns={[
          {
            label: "Name",
            cell: ({ name, builtIn }) => (
              <>
                <b>{name}</b> {builtIn && <span class="tag">built in</span>}
              </>
            ),
          },
          {
            label: "Description",
            cell: ({ description }) => description || <span class="muted">none</span>,
          },
          { label: "Rights", cell: ({ rules }) => <Rules rules={rules} /> },
        ]}
        actions={(role) =>
          !role.builtIn && (
            <>
              {may("update", "roles", role.name) && (
                <Button text="Change" of={role.name} onClick={() => setEditing(role)} />
              )}
              {may("delete", "roles", role.name) && (
                <Button text="Remove" of={role.name} look="danger" onClick={() => setRemoving(role)} />
              )}
            </>
          )
        }
      />
      {editing !== null && (
        <RoleDialog
          role={editing}
          taken={(loaded.value ?? []).map(({ name }) => name)}
          onDone={loaded.reload}
          onClose={() => setEditing(null)}
        />
      )}
      {removing !== null && (
        <ConfirmDialog
          title={`Remove role ${removing.name}?`}
          action="Remove role"
          busyText="Removing…"
          onClose={() => setRemoving(null)}
          onSubmit={(password) => client.call(removeRole, { name: removing.name, password }, CONFIRMED)}
          onDone={loaded.reload}
        >
          <p>You can only remove a role that no user has.</p>
        </ConfirmDialog>
      )}
    </Section>
  );
}

function Rules({ rules }: { readonly rules: RoleView["rules"] }) {
  if (rules.length === 0) return <span class="muted">nothing</span>;
  return <List look="plain" items={rules.map(ruleText)} />;
}

interface RoleProperties extends DialogCallbacks {
  readonly role: RoleView | "new";
  /** Existing names. Creating a role with one of them would replace that role. */
  readonly taken: readonly string[];
}

/** Creates or edits a custom role. */
function RoleDialog({ role, taken, ...dialog }: RoleProperties) {
  const client = useClient();
  const [draft, field] = useDraft(role === "new" ? { name: "", description: "" } : role);
  const saved = splitDeviceAccess(role === "new" ? [] : role.rules);
  const [drafts, setDrafts] = useState(() => (role === "new" ? addDraft([]) : draftsOf(saved.others)));
  const [deviceAccess, setDeviceAccess] = useState(saved.access);
  const changeDeviceAccess = (access: DeviceAccess) => {
    // A role for devices alone needs no other rule, and the blank one would block saving.
    if (deviceAccess.scope === "none") setDrafts(drafts.filter(({ resources }) => resources.length > 0));
    setDeviceAccess(access);
  };
  const rules = [...rulesOf(drafts), ...rulesFor(deviceAccess)];
  const save = async (password: string) => {
    const nameRule = roleNameSchema.refine(
      (text) => role !== "new" || !taken.includes(text),
      "This name is already taken",
    );
    const { name } = parseInput(z.object({ name: nameRule }), { name: draft.name.trim() }, "role");
    const change = parseInput(
      roleChangeSchema,
      { description: draft.description.trim(), rules, password },
      "role",
    );
    await client.call(putRole, { ...change, name }, CONFIRMED);
  };
  return (
    <PasswordDialog
      title={role === "new" ? "New role" : `Change role ${role.name}`}
      action="Save"
      wide
      busyText="Saving…"
      disabled={isIncomplete(deviceAccess)}
      onSubmit={save}
      {...dialog}
    >
      {role === "new" && (
        <NameField label="Name" schema={roleNameSchema} {...field("name")} autoFocus placeholder="gardener" />
      )}
      <Field label="Description (optional)" {...field("description")} />
      <DeviceAccessField value={deviceAccess} onChange={changeDeviceAccess} />
      <RuleEditor legend="Rights" drafts={drafts} onChange={setDrafts} name="rules" />
    </PasswordDialog>
  );
}
