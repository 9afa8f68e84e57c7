import { channelOf } from "@pi-controller/rules/describe";
import { choicesOf, Field, fieldsOf, SelectField } from "../forms/fields.tsx";
import {
  ChannelField,
  DeviceField,
  DurationField,
  type EditorProperties,
  Part,
  withUnit,
} from "./controls.tsx";

export function ThermostatFields({ devices, draft, onChange }: EditorProperties) {
  const field = fieldsOf(draft, onChange);
  const sensor = devices.find(({ name }) => name === draft.device);
  const channel = channelOf(sensor, draft.channel || undefined, "thermostat");
  return (
    <>
      <Part title="Control">
        <div class="field-grid">
          <DeviceField
            label="Sensor"
            devices={devices.filter(({ kind }) => kind === "sensor")}
            {...field("device", "thermostat.sensor")}
            onChange={(device) => onChange({ ...draft, device, channel: "" })}
          />
          <ChannelField
            label="Reading"
            device={sensor}
            {...field("channel", "thermostat.channel")}
            value={channel?.name ?? ""}
          />
          <DeviceField
            label="Heater or cooler"
            devices={devices.filter(({ kind, momentary }) => kind === "switch" && momentary !== true)}
            {...field("output", "thermostat.output")}
          />
          <SelectField
            label="Mode"
            choices={choicesOf({ heat: "Heating", cool: "Cooling" })}
            {...field("mode")}
          />
          <Field label={withUnit("Target", channel?.unit)} {...field("threshold", "thermostat.target")} />
          <Field
            label={withUnit("Hysteresis", channel?.unit)}
            hint="The width of the band around the target"
            {...field("hysteresis", "thermostat.hysteresis")}
          />
        </div>
      </Part>
      <Part title="Times">
        <div class="field-grid">
          <DurationField label="Shortest time on" {...field("minOnSeconds", "thermostat.minOnSeconds")} />
          <DurationField label="Shortest time off" {...field("minOffSeconds", "thermostat.minOffSeconds")} />
          <DurationField
            label="Manual override"
            hint="How long it pauses after someone switches by hand"
            {...field("overrideSeconds", "thermostat.overrideSeconds")}
          />
        </div>
      </Part>
    </>
  );
}
