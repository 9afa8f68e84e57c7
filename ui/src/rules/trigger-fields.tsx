import { manifests } from "@pi-controller/catalog/manifests";
import { weekdays } from "@pi-controller/rules/contract";
import { channelOf, describeChange } from "@pi-controller/rules/describe";
import { eventTypesOf } from "@pi-controller/schema";
import {
  asChoices,
  Checkbox,
  choicesOf,
  Field,
  FieldFrame,
  fieldsOf,
  SelectField,
  toggledIn,
} from "../forms/fields.tsx";
import { useProblems } from "../forms/submission.tsx";
import { TimeZoneField } from "../time-zone/time-zone-field.tsx";
import {
  ChannelField,
  DeviceField,
  DurationField,
  type EditorProperties,
  NodeField,
  OptionField,
  Part,
  withUnit,
} from "./controls.tsx";

const triggers = {
  change: "A device changes",
  reading: "A reading crosses a threshold",
  time: "A time of day",
  event: "An event in the mesh",
} as const;

export function TriggerFields(properties: EditorProperties) {
  const { draft, onChange } = properties;
  return (
    <Part title="When">
      <SelectField
        label="Trigger"
        value={draft.type}
        choices={choicesOf(triggers)}
        onChange={(type) => onChange({ ...draft, type, device: "", channel: "", forSeconds: "" })}
      />
      {draft.type === "change" && <ChangeFields {...properties} />}
      {draft.type === "reading" && <ReadingFields {...properties} />}
      {draft.type === "time" && <TimeFields {...properties} />}
      {draft.type === "event" && <EventFields {...properties} />}
    </Part>
  );
}

function ChangeFields({ devices, draft, onChange }: EditorProperties) {
  const field = fieldsOf(draft, onChange);
  const device = devices.find(({ name }) => name === draft.device);
  return (
    <div class="field-grid">
      <DeviceField
        label="Device to watch"
        devices={devices.filter((each) => each.kind !== "sensor")}
        {...field("device", "when.device")}
      />
      <SelectField
        label="Change"
        choices={[
          ["on", describeChange(device, "on")],
          ["off", describeChange(device, "off")],
          ["", "any change"],
        ]}
        {...field("to", "when.to")}
      />
      {draft.to !== "" && (
        <DurationField label="For at least" hint="Optional" {...field("forSeconds", "when.forSeconds")} />
      )}
    </div>
  );
}

function ReadingFields({ devices, draft, onChange }: EditorProperties) {
  const field = fieldsOf(draft, onChange);
  const device = devices.find(({ name }) => name === draft.device);
  const channel = channelOf(device, draft.channel || undefined, "trigger");
  return (
    <div class="field-grid">
      <DeviceField
        label="Device to watch"
        devices={devices.filter(({ channels }) => channels.some(({ type }) => type !== "binary"))}
        {...field("device", "when.device")}
        onChange={(name) => onChange({ ...draft, device: name, channel: "" })}
      />
      <ChannelField
        label="Reading"
        device={device}
        {...field("channel", "when.channel")}
        value={channel?.name ?? ""}
      />
      <SelectField label="Is" choices={asChoices(["above", "below"] as const)} {...field("side")} />
      <Field label={withUnit("Threshold", channel?.unit)} {...field("threshold", `when.${draft.side}`)} />
      <Field
        label={withUnit("Hysteresis", channel?.unit)}
        hint="How far it must go back before the rule can fire again"
        {...field("hysteresis", "when.hysteresis")}
      />
      <DurationField label="For at least" hint="Optional" {...field("forSeconds", "when.forSeconds")} />
    </div>
  );
}

function TimeFields({ draft, onChange }: EditorProperties) {
  const field = fieldsOf(draft, onChange);
  const hasDaysProblem = useProblems("when.days").problemUnder("when.days") !== undefined;
  return (
    <>
      <div class="field-grid">
        <FieldFrame label="Time" name="when.at">
          {(attributes) => (
            <input
              {...attributes}
              type="time"
              value={draft.at}
              onInput={(event) => onChange({ ...draft, at: event.currentTarget.value })}
            />
          )}
        </FieldFrame>
        <TimeZoneField {...field("timeZone", "when.timeZone")} />
      </div>
      <fieldset data-problem={hasDaysProblem || undefined}>
        <legend>Days</legend>
        <div class="rule-days">
          {weekdays.map((day) => (
            <Checkbox
              key={day}
              value={draft.days.includes(day)}
              onChange={() => onChange({ ...draft, days: toggledIn(draft.days, day) })}
            >
              {day.charAt(0).toUpperCase() + day.slice(1)}
            </Checkbox>
          ))}
        </div>
        {hasDaysProblem && <p class="problem">Choose at least one day</p>}
      </fieldset>
    </>
  );
}

function EventFields({ draft, onChange }: EditorProperties) {
  const field = fieldsOf(draft, onChange);
  const types = [...eventTypesOf(Object.values(manifests)).keys()].sort();
  return (
    <div class="field-grid">
      <OptionField
        label="Event"
        none="Choose…"
        options={asChoices(types)}
        {...field("event", "when.event")}
      />
      <NodeField label="About" none="Any node" {...field("eventNode", "when.node")} />
      {draft.event.startsWith("jobs.") && (
        <Field label="Job name" hint="Empty for any job" {...field("eventJob", "when.job")} />
      )}
    </div>
  );
}
