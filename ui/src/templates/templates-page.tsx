import {
  deleteTemplate,
  getTemplate,
  listTemplates,
  progressText,
  selectorText,
  type Template,
} from "@pi-controller/templates/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { Section } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { WithLatest } from "../forms/revision.tsx";
import { useChanges } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { TemplateDialog } from "./template-dialog.tsx";

export function TemplatesPage() {
  const may = useMay();
  const loaded = usePolled(
    async (client, call) => (await client.call(listTemplates, {}, call)).items,
    useChanges(({ type }) => type === "cluster.node.updated", 3),
  );
  const [isAdding, setAdding] = useState(false);
  return (
    <>
      <div class="title">
        <h1>Node templates</h1>
        <PageHelp />
      </div>
      <p class="muted">
        A template gives its devices and rules to every node with its labels. A node that is off, or gets the
        labels later, catches up by itself.
      </p>
      {may("update", "node-templates") && (
        <div class="actions actions-left">
          <Button text="Add template…" look="primary" onClick={() => setAdding(true)} />
        </div>
      )}
      <LoadedContent loaded={loaded}>
        {(templates) =>
          templates.map((template) => (
            <TemplateSection key={template.name} template={template} onDone={loaded.reload} />
          ))
        }
      </LoadedContent>
      {isAdding && (
        <TemplateDialog
          template={undefined}
          revision={null}
          onDone={loaded.reload}
          onClose={() => setAdding(false)}
        />
      )}
    </>
  );
}

function TemplateSection({ onDone, template }: { readonly template: Template; readonly onDone: () => void }) {
  const client = useClient();
  const may = useMay();
  const [dialog, setDialog] = useState<"delete" | "edit" | null>(null);
  const { isDeleted = false, labels, name, nodes } = template;
  const callbacks = { onDone, onClose: () => setDialog(null) };
  const target = isDeleted ? "Deleted, but not on all nodes yet" : `For ${selectorText(labels)}`;
  return (
    <Section
      title={name}
      lead={`${target}. Nodes: ${progressText(template)}.`}
      actions={
        <>
          {!isDeleted && may("update", "node-templates", name) && (
            <Button text="Edit" of={name} onClick={() => setDialog("edit")} />
          )}
          {may("delete", "node-templates", name) && (
            <Button text="Delete" of={name} look="danger" onClick={() => setDialog("delete")} />
          )}
        </>
      }
    >
      <ListTable
        label={`Nodes of ${name}`}
        // Among a hundred nodes, the few that need attention come first.
        rows={nodes.toSorted(
          (one, other) => Number(one.state === "applied") - Number(other.state === "applied"),
        )}
        keyOf={({ node }) => node}
        empty="No node has these labels yet."
        columns={[
          {
            label: "Node",
            cell: ({ name, node }) => (
              <b>
                <NodeName id={node} name={name} />
              </b>
            ),
          },
          {
            label: "State",
            cell: ({ edited = [], problem, state }) => {
              const text = state === "edited" ? `edited or disabled: ${edited.join(", ")}` : problem;
              return text === undefined ? state : <span class="problem">{text}</span>;
            },
          },
          { label: "Devices", cell: ({ devices }) => devices.join(", ") || "none" },
          { label: "Rules", cell: ({ rules }) => rules.join(", ") || "none" },
        ]}
      />
      {dialog === "edit" && (
        <WithLatest
          load={(peer, call) => peer.callWithRevision(getTemplate, { name }, call)}
          onClose={callbacks.onClose}
        >
          {(latest, revision) => <TemplateDialog template={latest} revision={revision} {...callbacks} />}
        </WithLatest>
      )}
      {dialog === "delete" && (
        <FormDialog
          title={`Delete ${name}?`}
          action="Delete template"
          busyText="Deleting…"
          danger
          onSubmit={() => client.call(deleteTemplate, { name })}
          {...callbacks}
        >
          <p>
            Its nodes delete the devices and rules that it has made. To keep those, remove the nodes' labels
            first.
          </p>
        </FormDialog>
      )}
    </Section>
  );
}
