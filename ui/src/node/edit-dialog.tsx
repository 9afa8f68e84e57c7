import { getNode, updateNode } from "@pi-controller/nodes/contract";
import {
  displayNameSchema,
  MeshError,
  type NodeView,
  nodeUpdateSchema,
  parseInput,
} from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useDraft } from "../forms/fields.tsx";
import { FormDialog } from "../forms/form.tsx";
import { LabelEditor, type LabelRow, labelsOf, repeatedKeys, rowsOf } from "../forms/label-editor.tsx";
import { NameField } from "../forms/name-field.tsx";
import { useSubmission } from "../forms/submission.tsx";
import { useSession } from "../session/session-context.ts";

interface Draft {
  readonly name: string;
  /** Empty for none. */
  readonly displayName: string;
  readonly rows: readonly LabelRow[];
}

interface Properties {
  readonly id: string;
  readonly onClose: () => void;
}

/**
 * Edits a node's names and labels. If the node has changed since the form was loaded, the form shows the new values and
 * offers to restore the user's edits.
 */
export function EditDialog({ id, onClose }: Properties) {
  const session = useSession();
  const submission = useSubmission();
  const [revision, setRevision] = useState<string | null>(null);
  const [draft, field, setDraft] = useDraft<Draft>({ name: "", displayName: "", rows: [] });
  const [unsaved, setUnsaved] = useState<Draft | null>(null);

  const fill = async () => {
    const { value, revision: current } = await session.client.callWithRevision(getNode, { id });
    setDraft(draftOf(value));
    setRevision(current);
  };
  useEffect(() => void submission.run(fill), []);

  const save = async () => {
    if (revision === null) return;
    const names = { name: draft.name.trim(), displayName: draft.displayName.trim() || null };
    const update = parseInput(nodeUpdateSchema, { ...names, labels: labelsOf(draft.rows) }, "change");
    try {
      const value = await session.client.call(updateNode, { ...update, id }, { ifMatch: revision });
      session.applyNode(value);
      onClose();
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "FAILED_PRECONDITION") throw error;
      await fill();
      setUnsaved(draft);
    }
  };

  return (
    <FormDialog
      title="Edit node"
      action="Save"
      busyText="Saving…"
      submission={submission}
      disabled={revision === null || repeatedKeys(draft.rows).length > 0}
      onSubmit={save}
      onClose={onClose}
    >
      {unsaved !== null && (
        <div class="warning with-remedy" role="alert">
          <p>
            <b>Someone else changed this node in the meantime, so your changes were not saved.</b> The form
            now shows their changes. Review them, then save again if needed.
          </p>
          <Button
            text="Restore my changes"
            onClick={() => {
              setDraft(unsaved);
              setUnsaved(null);
            }}
          />
        </div>
      )}
      {/* Hidden until the node has loaded, which would overwrite anything typed before. */}
      {revision !== null && (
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
          <LabelEditor rows={draft.rows} onChange={(rows) => setDraft({ ...draft, rows })} />
        </>
      )}
    </FormDialog>
  );
}

function draftOf(node: NodeView): Draft {
  return {
    name: node.name,
    displayName: node.displayName ?? "",
    rows: rowsOf({ ...node.labels, ...node.labelTexts }),
  };
}
