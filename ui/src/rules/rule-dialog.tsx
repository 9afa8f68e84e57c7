import type { DeviceInfo } from "@pi-controller/device-model";
import { createRule, ruleSpecSchema, updateRule } from "@pi-controller/rules/contract";
import { describeFallback, describeRule, type Names } from "@pi-controller/rules/describe";
import { parseInput } from "@pi-controller/schema";
import { useClient } from "../context.ts";
import { choicesOf, Field, fieldsOf, SelectField, useDraft } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";
import { useDefaultTimeZone } from "../time-zone/use-time-zone.ts";
import { ActionFields } from "./action-fields.tsx";
import { DurationField, type EditorProperties, NodeField, Part } from "./controls.tsx";
import { hasOutputs, type RuleDraft, requestOf } from "./draft.ts";
import { ThermostatFields } from "./thermostat-fields.tsx";
import { TriggerFields } from "./trigger-fields.tsx";

const fallbacks = { off: "Switch off", on: "Switch on", keep: "Leave unchanged" } as const;

interface Properties extends DialogCallbacks {
  readonly initial: RuleDraft;
  readonly devices: readonly DeviceInfo[];
  readonly names: Names;
}

/** Creates or changes a rule, and shows it as a sentence as soon as it is complete. */
export function RuleDialog({ devices, initial, names, ...callbacks }: Properties) {
  const client = useClient();
  const [typed, field, setDraft] = useDraft(initial);
  const defaultTimeZone = useDefaultTimeZone();
  const draft = { ...typed, timeZone: typed.timeZone || defaultTimeZone };
  const editor = { devices, draft, onChange: setDraft };
  const isThermostat = draft.type === "thermostat";
  const preview = ruleSpecSchema.safeParse({ ...requestOf(draft, devices), name: "preview" }).data;
  const save = async () =>
    client.call(
      draft.isNew ? createRule : updateRule,
      parseInput(ruleSpecSchema, requestOf(draft, devices), "rule"),
    );
  return (
    <FormDialog
      {...callbacks}
      title={draft.isNew ? `Add a ${isThermostat ? "thermostat" : "rule"}` : `Edit ${draft.name}`}
      manual={isThermostat ? "guides/rules#thermostats" : "guides/rules"}
      action="Save"
      busyText="Saving…"
      wide
      onSubmit={save}
    >
      <div class="field-grid">
        {draft.isNew && (
          <NameField
            label="Name"
            autoFocus
            placeholder={isThermostat ? "greenhouse" : "hall-light"}
            {...field("name")}
          />
        )}
        <Field label="Display name" hint="Optional" {...field("displayName")} />
      </div>
      {isThermostat ? (
        <ThermostatFields {...editor} />
      ) : (
        <>
          <TriggerFields {...editor} />
          <ActionFields {...editor} />
        </>
      )}
      {hasOutputs(draft) ? (
        <FallbackFields {...editor} />
      ) : (
        <NodeField
          label="Runs on"
          none="Automatic"
          hint="A rule about a node that is down must run on another node."
          {...field("node")}
        />
      )}
      {preview !== undefined && (
        <p class="rule-preview">
          {describeRule(preview, names)} {describeFallback(preview, names)}
        </p>
      )}
    </FormDialog>
  );
}

function FallbackFields({ devices, draft, onChange }: EditorProperties) {
  if (draft.type === "time" || draft.type === "event") return null;
  const field = fieldsOf(draft, onChange);
  return (
    <Part title="If the input fails or goes stale">
      <div class="field-grid">
        <SelectField label="Outputs" choices={choicesOf(fallbacks)} {...field("onStale")} />
        {devices.find(({ name }) => name === draft.device)?.kind === "sensor" && (
          <DurationField
            label="Stale after"
            hint="By default, three missed readings"
            {...field("staleAfterSeconds")}
          />
        )}
      </div>
    </Part>
  );
}
