import type { DeviceInfo } from "@pi-controller/device-model";
import { ruleSpecSchema } from "@pi-controller/rules/contract";
import { describeRule } from "@pi-controller/rules/describe";
import { parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { MissingChannel } from "../alerts/missing-channel.tsx";
import { derivedName } from "../forms/derived-name.ts";
import { Checkbox, Field, SelectField, useDraft } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";
import { ActionFields } from "./action-fields.tsx";
import { NodeField } from "./controls.tsx";
import { hasOutputs, newDraft, type RuleDraft, requestOf, sendsAlerts } from "./draft.ts";
import { useSaveRule } from "./use-save-rule.ts";
import "./rules.css";

const AFTER_RESTART = [
  ["resume", "Go on after a short outage"],
  ["rerun", "Start again"],
  ["off", "Stay off"],
] as const;

interface Properties extends Pick<DialogCallbacks, "onClose">, Partial<Pick<DialogCallbacks, "onDone">> {
  /** Without it, the dialog adds a sequence. */
  readonly initial?: RuleDraft;
  readonly revision?: string | null;
  readonly devices: readonly DeviceInfo[];
}

/** Creates or changes a sequence. */
export function SequenceDialog({
  devices,
  initial = newDraft("sequence"),
  revision = null,
  ...callbacks
}: Properties) {
  const saveRule = useSaveRule(initial.isNew, revision);
  const [typed, field, setDraft] = useDraft(initial);
  const [ownName, setOwnName] = useState<string | null>(initial.isNew ? null : initial.name);
  const taken = devices.map(({ name }) => name);
  const draft = { ...typed, name: ownName ?? derivedName("sequence", typed, taken) };
  const request = requestOf(draft, devices);
  const preview = ruleSpecSchema.safeParse({ ...request, name: "preview" }).data;
  const names = { device: (name: string) => devices.find((each) => each.name === name) };
  return (
    <FormDialog
      {...callbacks}
      title={draft.isNew ? "Add a sequence" : `Edit ${initial.displayName || initial.name}`}
      manual="guides/sequences"
      action="Save"
      busyText="Saving…"
      wide
      onSubmit={async () => saveRule(parseInput(ruleSpecSchema, request, "sequence"))}
    >
      <div class="field-grid">
        <Field
          label="Display name"
          autoFocus={draft.isNew}
          placeholder="Watering"
          {...field("displayName")}
        />
        {draft.isNew && (
          <NameField
            label="Name"
            hint="Rules, roles and pictl use it, so it cannot be changed later."
            placeholder="watering"
            taken={taken}
            {...field("name")}
            value={draft.name}
            onInput={setOwnName}
          />
        )}
        <Field label="Room (optional)" {...field("room")} />
      </div>
      <ActionFields
        devices={devices.filter(({ name }) => name !== initial.name)}
        draft={draft}
        onChange={setDraft}
      />
      {sendsAlerts(draft) && <MissingChannel topic="rules" />}
      <Checkbox {...field("confirm")}>Ask before starting or stopping it</Checkbox>
      <SelectField
        label="If a reboot or power cut interrupts it"
        choices={AFTER_RESTART}
        {...field("afterRestart")}
      />
      {(!hasOutputs(draft) || draft.node !== "") && (
        <NodeField label="Runs on" none="Automatic" {...field("node")} />
      )}
      {preview !== undefined && <p class="rule-preview">{describeRule(preview, names)}</p>}
    </FormDialog>
  );
}
