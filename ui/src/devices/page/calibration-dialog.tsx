import type { Channel } from "@pi-controller/device-model";
import type { Calibration } from "@pi-controller/devices/contract";
import { standardUnit } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Field, fieldsOf } from "../../forms/fields.tsx";
import { filledIn, numberIn } from "../../forms/filled-in.ts";
import { FormDialog } from "../../forms/form.tsx";
import { useDeviceUpdate } from "../edit/use-device-update.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import { channelTitle, valueText } from "../texts.ts";

type Draft = Readonly<Record<keyof Calibration, string>>;

interface Properties {
  readonly device: ListedDevice;
  readonly revision: string | null;
  readonly onClose: () => void;
}

export function CalibrationDialog({
  device: { name, displayName, channels, settings },
  onClose,
  revision,
}: Properties) {
  const { notice, outcome, update } = useDeviceUpdate(name, revision, onClose);
  const state = useDeviceStore().stateOf(name);
  const [edits, setEdits] = useState<Readonly<Record<string, Draft>>>({});
  const draftFor = (channel: Channel): Draft =>
    edits[channel.name] ?? draftOf(settings.calibration?.[channel.name]);
  const save = async (): Promise<void> => {
    const entries = channels
      .map((channel) => [channel.name, correctionOf(draftFor(channel))] as const)
      .filter(([, correction]) => Object.keys(correction).length > 0);
    const change =
      entries.length > 0 ? { calibration: Object.fromEntries(entries) } : { unset: ["calibration"] };
    await update({ name, ...change }, "calibration");
  };
  if (outcome !== null) return outcome;
  return (
    <FormDialog
      title={`Calibrate ${displayName}`}
      manual="guides/devices#calibrate-a-sensor"
      action="Save"
      busyText="Saving…"
      onSubmit={save}
      onClose={onClose}
    >
      <p class="muted">
        Each reading is multiplied by the scale, and then the offset is added. For a thermometer that reads
        0.5 °C too high, enter the offset -0.5.
      </p>
      {notice}
      {channels.map((channel) => {
        const draft = draftFor(channel);
        const field = fieldsOf(draft, (next) => setEdits({ ...edits, [channel.name]: next }));
        const path = `calibration.${channel.name}`;
        const preview = previewOf(
          channel,
          state.values[channel.name],
          settings.calibration?.[channel.name],
          draft,
        );
        return (
          <fieldset key={channel.name}>
            <legend>{channelTitle(channel)}</legend>
            <div class="calibration-fields">
              <Field label="Scale" {...field("scale", `${path}.scale`)} placeholder="1" />
              <Field label="Offset" {...field("offset", `${path}.offset`)} placeholder="0" />
              <Field label="Unit" {...field("unit", `${path}.unit`)} placeholder={channel.unit} />
            </div>
            {preview !== null && <p class="hint">{preview}</p>}
          </fieldset>
        );
      })}
    </FormDialog>
  );
}

function draftOf({ scale, offset, unit }: Calibration = {}): Draft {
  return { scale: String(scale ?? ""), offset: String(offset ?? ""), unit: unit ?? "" };
}

/** Not validated yet: text that is not a number stays text. */
function correctionOf({ scale, offset, unit }: Draft) {
  return filledIn({
    scale: numberIn(scale.trim()),
    offset: numberIn(offset.trim()),
    unit: standardUnit(unit),
  });
}

/** @param value the current reading, which already has the `saved` correction */
function previewOf(
  channel: Channel,
  value: number | undefined,
  saved: Calibration | undefined,
  draft: Draft,
): string | null {
  const { scale = 1, offset = 0, unit = channel.unit } = correctionOf(draft);
  if (value === undefined || typeof scale !== "number" || typeof offset !== "number") return null;
  const raw = (value - (saved?.offset ?? 0)) / (saved?.scale ?? 1);
  const now = valueText(channel, value);
  const corrected = valueText({ ...channel, unit }, raw * scale + offset);
  return now === corrected ? `Reads ${now}.` : `Reads ${now}, and will read ${corrected}.`;
}
