import type { DeviceInfo } from "@pi-controller/device-model";
import { isOutput } from "@pi-controller/devices/contract";
import { listJobs } from "@pi-controller/jobs/contract";
import { MAX_ACTIONS } from "@pi-controller/rules/contract";
import { Button } from "../components/button.tsx";
import { asChoices, choicesOf, Field, fieldsOf, SelectField } from "../forms/fields.tsx";
import { useLoaded } from "../session/session-context.ts";
import {
  DeviceField,
  DurationField,
  type EditorProperties,
  OptionField,
  Part,
  withUnit,
} from "./controls.tsx";
import { type ActionDraft, newAction } from "./draft.ts";

const types = { set: "Set a device", job: "Run a job", alert: "Send an alert" } as const;
const commands = { on: "Switch on", off: "Switch off", toggle: "Toggle", number: "Set to a value" } as const;

interface Properties {
  readonly action: ActionDraft;
  /** The action's place in the request, such as `actions[0]`. */
  readonly path: string;
  readonly devices: readonly DeviceInfo[];
  readonly onChange: (action: ActionDraft) => void;
}

export function ActionFields({ devices, draft, onChange }: EditorProperties) {
  const { actions } = draft;
  const setActions = (changed: readonly ActionDraft[]) => onChange({ ...draft, actions: changed });
  return (
    <>
      {actions.map((action, index) => {
        const replace = (changed: ActionDraft) => setActions(actions.with(index, changed));
        const properties = { action, devices, path: `actions[${index}]`, onChange: replace };
        return (
          <Part key={action.key} title={index === 0 ? "Then" : `And (action ${index + 1})`}>
            <SelectField
              label="Action"
              value={action.type}
              choices={choicesOf(types)}
              onChange={(type) => replace({ ...action, type })}
            />
            {action.type === "set" && <SetFields {...properties} />}
            {action.type === "job" && <JobField {...properties} />}
            {action.type === "alert" && <AlertFields {...properties} />}
            {actions.length > 1 && (
              <div>
                <Button
                  text="Remove"
                  of={`action ${index + 1}`}
                  icon="remove"
                  look="quiet"
                  onClick={() => setActions(actions.toSpliced(index, 1))}
                />
              </div>
            )}
          </Part>
        );
      })}
      {actions.length < MAX_ACTIONS && (
        <div>
          <Button
            text="Add an action"
            icon="plus"
            look="quiet"
            onClick={() => setActions([...actions, newAction((actions.at(-1)?.key ?? 0) + 1)])}
          />
        </div>
      )}
    </>
  );
}

function SetFields({ action, devices, onChange, path }: Properties) {
  const field = fieldsOf(action, onChange);
  const channel = devices.find(({ name }) => name === action.device)?.channels[0];
  const takesNumber = channel?.type === "gauge" || action.command === "number";
  return (
    <div class="field-grid">
      <DeviceField
        label="Device to set"
        devices={devices.filter(({ kind }) => isOutput(kind))}
        {...field("device", `${path}.device`)}
      />
      <SelectField
        label="Command"
        choices={choicesOf(commands).filter(([each]) => takesNumber || each !== "number")}
        {...field("command")}
      />
      {action.command === "number" && (
        <Field label={withUnit("Value", channel?.unit)} {...field("number", `${path}.value`)} />
      )}
      {action.command !== "off" && (
        <DurationField
          label="Switch off after"
          hint="Optional"
          {...field("forSeconds", `${path}.forSeconds`)}
        />
      )}
    </div>
  );
}

function JobField({ action, onChange, path }: Properties) {
  const { error, value } = useLoaded((client, call) => client.call(listJobs, { kind: "schedule" }, call));
  return (
    <OptionField
      label="Job"
      hint={error?.message ?? "A scheduled job. Pause its schedule if only rules should run it."}
      none={value?.items.length === 0 ? "No scheduled jobs" : "Choose…"}
      options={asChoices(value?.items.map(({ name }) => name) ?? [])}
      {...fieldsOf(action, onChange)("job", `${path}.job`)}
    />
  );
}

function AlertFields({ action, onChange, path }: Properties) {
  const field = fieldsOf(action, onChange);
  return (
    <div class="field-grid">
      <Field label="Title" {...field("title", `${path}.title`)} />
      <Field label="Text" hint="By default, a description of the rule" {...field("text", `${path}.text`)} />
      <SelectField
        label="Severity"
        choices={asChoices(["info", "warning", "critical"] as const)}
        {...field("severity")}
      />
    </div>
  );
}
