import * as contract from "@pi-controller/nodes/contract";
import { displayNameSchema, type NodeView } from "@pi-controller/schema";
import { shownName } from "../format/names.ts";
import { LabelEditor, labelsOf, repeatedKeys, rowsOf } from "../forms/label-editor.tsx";
import { NameField } from "../forms/name-field.tsx";
import { resourceOf } from "../resources/resource.ts";
import { useSession } from "../session/session-context.ts";

/** A node's names and labels. */
export const nodeResource = resourceOf({
  noun: "node",
  contract,
  get: contract.getNode,
  save: contract.updateNode,
  draftOf: (node?: NodeView) => ({
    name: node?.name ?? "",
    displayName: node?.displayName ?? "",
    rows: rowsOf({ ...node?.labels, ...node?.labelTexts }),
  }),
  titleOf: shownName,
  useForm({ change, draft: { displayName, name, rows }, field }) {
    const session = useSession();
    const input = { name: name.trim(), displayName: displayName.trim() || null, labels: labelsOf(rows) };
    return {
      disabled: repeatedKeys(rows).length > 0,
      submit: async (send) => session.applyNode(await send(contract.updateNode, input)),
      fields: (
        <>
          <NameField
            label="Name"
            {...field("name")}
            autoFocus
            hint="Lower-case letters, digits and hyphens. Must be unique in the mesh. The address of this page stays the same: it uses the machine’s host name."
          />
          <NameField
            label="Display name"
            schema={displayNameSchema}
            {...field("displayName")}
            hint="Any text, such as Küche oben. Shown instead of the name; programs use the name."
          />
          <LabelEditor rows={rows} onChange={(changed) => change({ rows: changed })} />
        </>
      ),
    };
  },
});
