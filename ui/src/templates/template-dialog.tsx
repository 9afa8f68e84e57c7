import { type Device, listDevices } from "@pi-controller/devices/contract";
import { listRules, type Rule, specOf } from "@pi-controller/rules/contract";
import { fieldError, type Labels, parseInput, toLabelValue } from "@pi-controller/schema";
import { droppedEntries, type Entry, setTemplate, type Template } from "@pi-controller/templates/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { useClient, useMay } from "../context.ts";
import { Checkbox, Field, SelectField, toggledIn } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { addRow, LabelEditor, labelsOf, repeatedKeys, rowsOf } from "../forms/label-editor.tsx";
import { useCreatingSave, useRevisedSave } from "../forms/revision.tsx";
import { useLoaded, useNodes, useSession } from "../session/session-context.ts";
import { type Copies, copiesOf, withCopies } from "./copy.ts";

interface Properties extends DialogCallbacks {
  /** Undefined for a new one. */
  readonly template: Template | undefined;
  readonly revision: string | null;
}

export function TemplateDialog({ revision, template, ...callbacks }: Properties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const creating = useCreatingSave("This template");
  const [name, setName] = useState(template?.name ?? "");
  const [rows, setRows] = useState(() => (template === undefined ? addRow([]) : rowsOf(template.labels)));
  const [entries, setEntries] = useState<Copies>({
    devices: template?.devices ?? [],
    rules: template?.rules ?? [],
  });
  const removed = droppedEntries(template, entries);
  const prune = removed.length > 0;
  const save = async (): Promise<Template> => {
    if (repeatedKeys(rows).length > 0) throw fieldError("Invalid template", "labels", "use each key once");
    const spec = parseInput(
      setTemplate.input,
      { name: name.trim(), labels: labelsOf(rows), ...entries, prune },
      "template",
    );
    const send = (options: { readonly ifMatch?: string }) => client.call(setTemplate, spec, options);
    return template === undefined ? creating(spec.name, send) : revised(send);
  };
  const add = ({ devices, rules }: Copies) =>
    setEntries({ devices: withCopies(entries.devices, devices), rules: withCopies(entries.rules, rules) });
  return (
    <FormDialog
      {...callbacks}
      title={template === undefined ? "Add a template" : `Edit ${template.name}`}
      manual="guides/templates"
      action={prune ? "Save and delete" : "Save template"}
      danger={prune}
      busyText="Saving…"
      onSubmit={save}
    >
      {template === undefined && (
        <Field label="Name" name="name" value={name} onInput={setName} placeholder="bench" autoFocus />
      )}
      <LabelEditor legend="For nodes with all these labels" rows={rows} onChange={setRows} />
      <Targets labels={labelsOf(rows)} template={template} />
      <EntryList
        legend="Devices"
        entries={entries.devices}
        onChange={(devices) => setEntries({ ...entries, devices })}
      />
      <EntryList
        legend="Rules"
        entries={entries.rules}
        onChange={(rules) => setEntries({ ...entries, rules })}
      />
      {prune && <p class="notice">Saving deletes {removed.join(", ")} on every node of this template.</p>}
      <CopyFromNode template={template} onCopy={add} />
    </FormDialog>
  );
}

/** Any member can write a node's labels, and saving signs those that nobody has signed. So the user has to see the nodes first. */
function Targets({ labels, template }: Pick<Properties, "template"> & { readonly labels: Labels }) {
  const all = useNodes();
  const wanted = Object.entries(labels);
  if (wanted.length === 0 || all.length === 0) return null;
  const names = all
    .filter((node) =>
      wanted.every(([key, text]) => [text, toLabelValue(text)].some((each) => each === node.labels[key])),
    )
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

interface CopyProperties extends Pick<Properties, "template"> {
  readonly onCopy: (copies: Copies) => void;
}

/** Users set up and try one Pi with the ordinary forms, and copy from there. */
function CopyFromNode({ onCopy, template }: CopyProperties) {
  const may = useMay();
  const { value } = useLoaded(async (client, call) => ({
    devices: (await client.call(listDevices, {}, call)).items,
    rules: may("list", "rules") ? (await client.call(listRules, {}, call)).items : [],
  }));
  const displayNames = useSession().names.value;
  const [node, setNode] = useState("");
  const [skipped, setSkipped] = useState<readonly string[]>([]);
  if (value === null) return null;
  const nodes = new Map(value.devices.map((device) => [device.node, device.nodeName]));
  const devices = value.devices.filter((each) => each.node === node && each.definedByRule === undefined);
  const rules = value.rules.filter((each) => each.runsOn === node);
  const keyOf = (item: Device | Rule) => `${"settings" in item ? "Device" : "Rule"} ${item.name}`;
  const isChosen = (item: Device | Rule) => !skipped.includes(keyOf(item));
  const copy = () => {
    const prefix = prefixOn(template, node) ?? nodes.get(node) ?? "";
    onCopy(copiesOf(prefix, devices.filter(isChosen), rules.filter(isChosen).map(specOf)));
    setNode("");
  };
  return (
    <fieldset class="stack">
      <legend>Copy from a node</legend>
      <SelectField
        label="Node"
        hint="Set up and try one Pi first. If that Pi has the labels too, begin the names of its devices and rules with its own name, as in pi-1-led."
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
