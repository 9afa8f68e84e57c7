import { type Device, listDevices } from "@pi-controller/devices/contract";
import { listRules, type Rule, specOf } from "@pi-controller/rules/contract";
import { type Labels, toLabelValue } from "@pi-controller/schema";
import * as contract from "@pi-controller/templates/contract";
import { droppedEntries, type Entry, needsJobNodes, type Template } from "@pi-controller/templates/contract";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { useMay } from "../context.ts";
import { Checkbox, Field, SelectField, toggledIn } from "../forms/fields.tsx";
import { addRow, LabelEditor, labelsOf, repeatedKeys, rowsOf } from "../forms/label-editor.tsx";
import { resourceOf } from "../resources/resource.ts";
import { useLoaded, useNodes, useSession } from "../session/session-context.ts";
import { type Copies, copiesOf, withCopies } from "./copy.ts";

export const templateResource = resourceOf({
  noun: "template",
  contract,
  get: contract.getTemplate,
  save: contract.setTemplate,
  remove: contract.deleteTemplate,
  draftOf: (template?: Template) => ({
    name: template?.name ?? "",
    rows: template === undefined ? addRow([]) : rowsOf(template.labels),
    devices: template?.devices ?? [],
    rules: template?.rules ?? [],
    jobNodes: template?.jobNodes ?? [],
  }),
  mayEdit: ({ isDeleted }) => isDeleted !== true,
  useForm({ change, draft, field, row: template }) {
    const copying = useCopying(template, () => change(entries));
    // What is ticked is saved too, without a press on the button that copies it.
    const entries: Copies = {
      devices: withCopies(draft.devices, copying.ticked.devices),
      rules: withCopies(draft.rules, copying.ticked.rules),
    };
    const removed = droppedEntries(template, entries);
    const prune = removed.length > 0;
    const labels = labelsOf(draft.rows);
    const { jobNodes } = draft;
    return {
      manual: "guides/templates",
      action: prune ? "Save and delete" : "Save template",
      danger: prune,
      disabled: repeatedKeys(draft.rows).length > 0,
      input: { name: draft.name.trim(), labels, ...entries, ...(jobNodes.length > 0 && { jobNodes }), prune },
      fields: (
        <>
          {template === undefined && <Field label="Name" {...field("name")} placeholder="bench" autoFocus />}
          <LabelEditor
            legend="For nodes with all these labels"
            rows={draft.rows}
            onChange={(rows) => change({ rows })}
          />
          <Targets labels={labels} template={template} />
          <EntryList legend="Devices" entries={draft.devices} onChange={(devices) => change({ devices })} />
          <EntryList legend="Rules" entries={draft.rules} onChange={(rules) => change({ rules })} />
          {entries.devices.map(({ command, name }: Entry) =>
            typeof command === "string" ? (
              <p key={name}>
                {name} runs <code class="block">{command}</code>
              </p>
            ) : null,
          )}
          {(needsJobNodes(entries) || jobNodes.length > 0) && (
            <JobNodes labels={labels} chosen={jobNodes} onChange={(jobNodes) => change({ jobNodes })} />
          )}
          {prune && <p class="notice">Saving deletes {removed.join(", ")} on every node of this template.</p>}
          {copying.fields}
        </>
      ),
    };
  },
  useRemoval: () => ({
    fields: (
      <p>
        Its nodes delete the devices and rules that it has made. To keep those, remove the nodes' labels
        first.
      </p>
    ),
  }),
});

/** Any member can write a node's labels, and saving signs those that nobody has signed. So the user has to see the nodes first. */
function Targets({ labels, template }: { readonly labels: Labels; readonly template: Template | undefined }) {
  const all = useNodes();
  if (Object.keys(labels).length === 0 || all.length === 0) return null;
  const names = all
    .filter((node) => hasLabels(node.labels, labels))
    .map(({ name }) => name)
    .toSorted((one, other) => one.localeCompare(other, "en", { numeric: true }));
  const leaving = (template?.nodes ?? []).map(({ name }) => name).filter((name) => !names.includes(name));
  return (
    <p class="notice" role="status">
      {names.length === 0
        ? "No node has these labels yet."
        : `Saving confirms that it is for ${names.join(", ")}.`}
      {leaving.length > 0 && ` It is no longer for ${leaving.join(", ")}.`}
    </p>
  );
}

function hasLabels(given: Labels, wanted: Labels): boolean {
  return Object.entries(wanted).every(([key, text]) =>
    [text, toLabelValue(text)].some((each) => each === given[key]),
  );
}

interface JobNodesProperties {
  readonly labels: Labels;
  readonly chosen: readonly string[];
  readonly onChange: (chosen: string[]) => void;
}

/** No node is ticked for its labels, because any member can write those. */
function JobNodes({ chosen, labels, onChange }: JobNodesProperties) {
  const nodes = useNodes().filter((node) => hasLabels(node.labels, labels) || chosen.includes(node.id));
  return (
    <fieldset class="stack">
      <legend>Nodes that may trigger its jobs and run its commands (jobNodes)</legend>
      {nodes.map(({ id, name }) => (
        <Checkbox key={id} value={chosen.includes(id)} onChange={() => onChange([...toggledIn(chosen, id)])}>
          {name}
        </Checkbox>
      ))}
    </fieldset>
  );
}

interface EntryListProperties {
  readonly legend: string;
  readonly entries: readonly Entry[];
  readonly onChange: (entries: Entry[]) => void;
}

function EntryList({ entries, legend, onChange }: EntryListProperties) {
  if (entries.length === 0) return null;
  return (
    <fieldset>
      <legend>{legend}</legend>
      <div class="actions actions-left">
        {entries.map((entry) => (
          <button
            key={entry.name}
            type="button"
            class="quiet"
            aria-label={`Remove ${entry.name}`}
            onClick={() => onChange(entries.filter((each) => each !== entry))}
          >
            {entry.name} <Icon name="remove" />
          </button>
        ))}
      </div>
    </fieldset>
  );
}

/** Users set up and try one Pi with the ordinary forms, and copy from there. */
function useCopying(
  template: Template | undefined,
  onCopy: () => void,
): { readonly ticked: Copies; readonly fields: ComponentChildren } {
  const may = useMay();
  const { value } = useLoaded(async (client, call) => ({
    devices: (await client.call(listDevices, {}, call)).items,
    rules: may("list", "rules") ? (await client.call(listRules, {}, call)).items : [],
  }));
  const displayNames = useSession().names.value;
  const [node, setNode] = useState("");
  const [skipped, setSkipped] = useState<readonly string[]>([]);
  if (value === null) return { ticked: { devices: [], rules: [] }, fields: null };
  const nodes = new Map(value.devices.map((device) => [device.node, device.nodeName]));
  const devices = value.devices.filter((each) => each.node === node && each.definedByRule === undefined);
  const rules = value.rules.filter((each) => each.runsOn === node);
  const keyOf = (item: Device | Rule) => `${"settings" in item ? "Device" : "Rule"} ${item.name}`;
  const isChosen = (item: Device | Rule) => !skipped.includes(keyOf(item));
  const prefix = prefixOn(template, node) ?? nodes.get(node) ?? "";
  const ticked = copiesOf(prefix, devices.filter(isChosen), rules.filter(isChosen).map(specOf));
  const copy = () => {
    onCopy();
    setNode("");
  };
  const fields = (
    <fieldset class="stack">
      <legend>Copy from a node</legend>
      {nodes.size === 0 && (
        <p class="notice">No node has a device to copy yet. Add one on the Devices page first.</p>
      )}
      <SelectField
        label="Node"
        hint="Set up and try one Pi first. If that Pi has the labels too, begin the names of its devices and rules with its own name, as in pi-1-led. The topic of an output on MQTT needs that name too, as in pi-1_plug."
        choices={[
          ["", "Choose a node"],
          ...[...nodes].map(([id, name]) => [id, displayNames.get(id) ?? name] as const),
        ]}
        value={node}
        onChange={setNode}
      />
      {[...devices, ...rules].map((item) => (
        <Checkbox
          key={keyOf(item)}
          value={isChosen(item)}
          onChange={() => setSkipped(toggledIn(skipped, keyOf(item)))}
        >
          {keyOf(item)}
        </Checkbox>
      ))}
      {node !== "" && (
        <div class="actions actions-left">
          <Button text="Copy into the template" icon="plus" onClick={copy} />
        </div>
      )}
    </fieldset>
  );
  return { ticked, fields };
}

/** A node that was renamed keeps the prefix that it had first. */
function prefixOn(template: Template | undefined, node: string): string | undefined {
  const [made] = template?.nodes.find((each) => each.node === node)?.devices ?? [];
  const suffixes = (template?.devices ?? []).map(({ name }) => `-${name}`);
  const [suffix] = suffixes
    .filter((each) => made?.endsWith(each))
    .toSorted((one, other) => other.length - one.length);
  return suffix && made?.slice(0, -suffix.length);
}
