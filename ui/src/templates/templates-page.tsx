import { listTemplates, progressText, selectorText, type Template } from "@pi-controller/templates/contract";
import type { ComponentChildren } from "preact";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { Section } from "../components/panel.tsx";
import { useControls } from "../resources/use-controls.tsx";
import { useChanges } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { templateResource } from "./template-form.tsx";

export function TemplatesPage() {
  const loaded = usePolled(
    async (client, call) => (await client.call(listTemplates, {}, call)).items,
    useChanges(({ type }) => type === "cluster.node.updated", 3),
  );
  const controls = useControls(templateResource, { onChange: loaded.reload });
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
      <div class="resource-buttons">{controls.general}</div>
      {controls.rest}
      <LoadedContent loaded={loaded}>
        {(templates) =>
          templates.map((template) => (
            <TemplateSection key={template.name} template={template} buttons={controls.of(template)} />
          ))
        }
      </LoadedContent>
    </>
  );
}

function TemplateSection({
  buttons,
  template,
}: Readonly<{ template: Template; buttons: ComponentChildren }>) {
  const { isDeleted = false, labels, name, nodes } = template;
  const target = isDeleted ? "Deleted, but not on all nodes yet" : `For ${selectorText(labels)}`;
  return (
    <Section
      title={name}
      lead={`${target}. Nodes: ${progressText(template)}.`}
      actions={<div class="resource-buttons">{buttons}</div>}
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
    </Section>
  );
}
