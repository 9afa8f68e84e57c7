import * as contract from "@pi-controller/access/contract";
import { type RoleView, roleNameSchema } from "@pi-controller/schema";
import {
  type DeviceAccess,
  isIncomplete,
  rulesFor,
  splitDeviceAccess,
} from "../../devices/access/device-access.ts";
import { DeviceAccessField } from "../../devices/access/device-access-field.tsx";
import { Field } from "../../forms/fields.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { FieldValue } from "../../resources/differences.tsx";
import { resourceOf } from "../../resources/resource.ts";
import { ResourceList } from "../../resources/sections.tsx";
import { RuleEditor } from "./rule-editor.tsx";
import { addDraft, draftsOf, rulesOf } from "./rules.ts";

const roles = resourceOf({
  noun: "role",
  contract,
  list: contract.listRoles,
  get: contract.getRole,
  save: contract.putRole,
  remove: contract.removeRole,
  words: { add: "New role", edit: "Change", remove: "Remove" },
  draftOf(role?: RoleView) {
    const { access, others } = splitDeviceAccess(role?.rules ?? []);
    const drafts = role === undefined ? addDraft([]) : draftsOf(others);
    return { name: role?.name ?? "", description: role?.description ?? "", access, drafts };
  },
  mayEdit: ({ builtIn }) => !builtIn,
  mayRemove: ({ builtIn }) => !builtIn,
  columns: [
    {
      label: "Name",
      cell: ({ name, builtIn }) => (
        <>
          <b>{name}</b> {builtIn && <span class="tag">built in</span>}
        </>
      ),
    },
    { label: "Description", cell: (role) => <FieldValue field="description" of={role} /> },
    { label: "Rights", cell: (role) => <FieldValue field="rules" of={role} /> },
  ],
  useForm({ change, draft: { access, description, drafts, name }, field, row }) {
    const rules = [...rulesOf(drafts), ...rulesFor(access)];
    const input = { name: name.trim(), description: description.trim(), rules };
    // A role for devices alone needs no other rule, and the blank one would block saving.
    const filled = access.scope === "none" ? drafts.filter(({ resources }) => resources.length > 0) : drafts;
    return {
      wide: true,
      disabled: isIncomplete(access),
      input,
      fields: (
        <>
          {row === undefined && (
            <NameField
              label="Name"
              schema={roleNameSchema}
              {...field("name")}
              autoFocus
              placeholder="gardener"
            />
          )}
          <Field label="Description (optional)" {...field("description")} />
          <DeviceAccessField
            value={access}
            onChange={(chosen: DeviceAccess) => change({ access: chosen, drafts: filled })}
          />
          <RuleEditor legend="Rights" drafts={drafts} onChange={field("drafts").onChange} name="rules" />
        </>
      ),
    };
  },
  useRemoval: () => ({ fields: <p>You can only remove a role that no user has.</p> }),
});

export function RolesSection() {
  return (
    <ResourceList
      resource={roles}
      title="Roles"
      manual="concepts/rights"
      lead="Users have the rights of all their roles combined."
    />
  );
}
