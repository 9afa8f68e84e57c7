import { channelOf } from "@pi-controller/device-model";
import { Field, SelectField } from "../../forms/fields.tsx";
import { ChannelField, DeviceField, withUnit } from "../../rules/controls.tsx";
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
        <DeviceField
          label="Heater or cooler"
          name="output"
          hint="The thermostat runs on this switch’s node."
          devices={others.filter(({ kind, momentary }) => kind === "switch" && momentary !== true)}
          value={values.output ?? ""}
          onChange={(output) => change({ output })}
        />
        <SelectField
          label="Mode"
          name="mode"
          choices={[
            ["heat", "Heating"],
            ["cool", "Cooling"],
          ]}
          value={values.mode ?? "heat"}
          onChange={(mode) => change({ mode })}
        />
        <Field
          label={targetLabel}
          name="target"
          hint={schedule.length === 0 ? undefined : "Optional with a schedule."}
          value={values.target ?? ""}
          onInput={(target) => change({ target })}
        />
      </div>
      <ScheduleFields points={schedule} targetLabel={targetLabel} onChange={draft.setSchedule} />
    </>
  );
}
