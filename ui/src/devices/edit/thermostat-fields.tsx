import { channelOf } from "@pi-controller/device-model";
import { Field, SelectField } from "../../forms/fields.tsx";
import { ChannelField, DeviceField, OptionField, withUnit } from "../../rules/controls.tsx";
import { type Values } from "./draft.ts";
import { ScheduleFields } from "./schedule-fields.tsx";
import type { DeviceDraft } from "./use-device-draft.ts";

/** What a thermostat reads and switches, and its targets. */
export function ThermostatFields({ draft }: { readonly draft: DeviceDraft }) {
  const { change, others, schedule, values } = draft;
  const sensor = others.find(({ name }) => name === values.sensor);
  const channel = channelOf(sensor, values.channel, "thermostat");
  const targetLabel = withUnit("Target", channel?.unit);
  return (
    <>
      <div class="field-grid">
        <DeviceField
          label="Sensor"
          name="sensor"
          devices={others.filter(({ kind }) => kind === "sensor")}
          value={values.sensor ?? ""}
          onChange={(name) => change({ sensor: name, channel: undefined })}
        />
        <ChannelField
          label="Reading"
          name="channel"
          device={sensor}
          value={channel?.name ?? ""}
          onChange={(name) => change({ channel: name })}
        />
        <OutputFields draft={draft} />
        <Field
          label={targetLabel}
          name="target"
          hint={schedule.length === 0 ? undefined : "Optional with a schedule."}
          value={values.target ?? ""}
          onInput={(target) => change({ target })}
        />
      </div>
      <ControlFields draft={draft} unit={channel?.unit} />
      <ScheduleFields points={schedule} targetLabel={targetLabel} onChange={draft.setSchedule} />
    </>
  );
}

function OutputFields({ draft: { change, others, values } }: { readonly draft: DeviceDraft }) {
  const { cool = "", heat = "", mode = "heat", output } = values;
  const chosen = { heat, cool, ...(output && { [mode]: output }) };
  const options = others
    .filter(({ kind, momentary }) => kind === "dimmer" || (kind === "switch" && momentary !== true))
    .map(
      ({ displayName, name, room }) =>
        [name, room === undefined ? displayName : `${displayName} (${room})`] as const,
    );
  const field = (side: "cool" | "heat") => ({
    options,
    none: "None",
    name: output && mode === side ? "output" : side,
    value: chosen[side],
    onChange: (name: string) => change(outputValues({ ...chosen, [side]: name })),
  });
  return (
    <>
      <OptionField label="Heater" hint="The thermostat runs on its outputs’ node." {...field("heat")} />
      <OptionField label="Cooler" hint="Choose a heater, a cooler or both." {...field("cool")} />
    </>
  );
}

/** A single output is saved as `output`, as in the manual. */
function outputValues({ cool, heat }: { readonly cool: string; readonly heat: string }): Values {
  if (heat && cool) return { heat, cool, output: undefined, mode: undefined };
  return { heat: undefined, cool: undefined, output: heat || cool, mode: cool ? "cool" : undefined };
}

function ControlFields({
  draft: { change, values },
  unit,
}: {
  readonly draft: DeviceDraft;
  readonly unit: string | undefined;
}) {
  const field = (key: keyof Values) => ({
    name: `pid.${key}`,
    value: values[key] ?? "",
    onInput: (text: string) => change({ [key]: text }),
  });
  return (
    <div class="field-grid">
      <SelectField
        label="Control"
        choices={[
          ["", "On and off"],
          ["true", "Proportional (PID)"],
        ]}
        value={values.pid ?? ""}
        onChange={(pid) => change({ pid: pid || undefined })}
      />
      {values.pid !== undefined && (
        <>
          <Field
            label={withUnit("Band", unit)}
            hint="Full power at this distance from the target, such as 4."
            {...field("band")}
          />
          <Field
            label="Integral time (s)"
            hint="Such as 10m. Without it, the reading settles short of the target."
            {...field("integralSeconds")}
          />
          <Field label="Derivative time (s)" hint="Rarely needed." {...field("derivativeSeconds")} />
          <Field
            label="Cycle (s)"
            placeholder="10m"
            hint="For a switch. Short cycles such as 10s need a solid-state relay."
            {...field("cycleSeconds")}
          />
        </>
      )}
    </div>
  );
}
