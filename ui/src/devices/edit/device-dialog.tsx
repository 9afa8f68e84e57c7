import { channelOf } from "@pi-controller/device-model";
import { createDevice, type DeviceSettings, deviceSettingsSchema } from "@pi-controller/devices/contract";
import { fieldError, type ManualPlace, type NodeId, parseInput } from "@pi-controller/schema";
import { savePending } from "@pi-controller/schema/save-pending";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { useClient } from "../../context.ts";
import { filledIn } from "../../forms/filled-in.ts";
import { FormDialog } from "../../forms/form.tsx";
import { navigate } from "../../route/location.ts";
import { SequenceDialog } from "../../rules/sequence-dialog.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import { devicePath } from "../paths.ts";
import { kindNames } from "../texts.ts";
import { connectionOf, WIRING } from "../wiring/connection.ts";
import { WiringDiagram } from "../wiring/wiring-diagram.tsx";
import { BootNotes } from "./boot-notes.tsx";
import { ChannelFields } from "./channel-fields.tsx";
import { channelSettingsOf } from "./channels.ts";
import { ClassField } from "./class-fields.tsx";
import { settingsOf } from "./draft.ts";
import { HardwareFields } from "./hardware-fields.tsx";
import { InterlockFields } from "./interlock-fields.tsx";
import { NameFields, OwnNameField } from "./name-fields.tsx";
import { OptionFields } from "./option-fields.tsx";
import { optionsOf } from "./options.ts";
import { PresetDialog } from "./preset-dialog.tsx";
import type { Preset } from "./presets.ts";
import { MoreScriptFields } from "./script-fields.tsx";
import { secretsOf } from "./script-options.ts";
import { ThermostatFields } from "./thermostat-fields.tsx";
import { TileFields } from "./tile-fields.tsx";
import { type DeviceDraft, useDeviceDraft } from "./use-device-draft.ts";
import { useDeviceUpdate } from "./use-device-update.tsx";
import { useOptionContext } from "./use-option-context.ts";
import "./edit.css";

interface Properties {
  /** The device to edit. Without one, the dialog adds a device. */
  readonly device?: ListedDevice;
  /** That of `device`. */
  readonly revision?: string | null;
  /** The node that a new device starts with. */
  readonly node?: NodeId | undefined;
  readonly onClose: () => void;
}

export function DeviceDialog({ device, node: firstNode, onClose, revision = null }: Properties) {
  const client = useClient();
  const store = useDeviceStore();
  const draft = useDeviceDraft(device, firstNode);
  const { notice, outcome, update, warn } = useDeviceUpdate(device?.name, revision, onClose);
  const [preset, setPreset] = useState<Preset | null>(null);
  const { kind, node, schedule, values } = draft;
  const hasOwnChannels = kind === "sensor" && Boolean(values.source) && draft.channels.length > 0;
  const sensor = draft.others.find(({ name }) => kind === "thermostat" && name === values.sensor);
  const input = () => ({
    name: draft.name.trim(),
    node,
    ...settingsOf(kind, values, schedule, channelOf(sensor, values.channel, "thermostat")?.unit),
    ...filledIn({ channels: channelSettingsOf(draft.channels, hasOwnChannels), secrets: secretsOf(values) }),
  });
  const add = async (): Promise<void> => {
    if (draft.name.trim() === "" && !values.displayName?.trim())
      throw fieldError("Invalid device", "displayName", "must not be empty");
    const request = parseInput(createDevice.input, input(), "device");
    const added = await savePending((field) => client.call(createDevice, { ...request, ...field }));
    store.include(added);
    if (added.warnings !== undefined) return warn(added.warnings);
    // The device's page is where the user can test the wiring.
    navigate(devicePath(added.name));
  };
  const save = async (opened: ListedDevice): Promise<void> => {
    const { settings } = store.devices.value?.find(({ name }) => name === opened.name) ?? opened;
    const calibration = keptCalibration(settings, draft);
    // Any start count but the current one would set the counter, and it may have changed since the dialog was opened.
    await update({ ...input(), calibration, startCount: settings.startCount, replace: true }, "device");
  };
  if (outcome !== null) return outcome;
  if (device === undefined && preset === null) {
    const choose = (chosen: Preset): void => {
      draft.startOver(chosen.kind, chosen.values);
      setPreset(chosen);
    };
    return <PresetDialog chips={draft.hardware.chips} onChoose={choose} onClose={onClose} />;
  }
  if (kind === "sequence")
    return <SequenceDialog devices={draft.others} onDone={() => {}} onClose={onClose} />;
  return (
    <FormDialog
      title={device === undefined ? "Add device" : `Edit ${device.displayName}`}
      manual={guideOf(draft)}
      action={device === undefined ? "Add" : "Save"}
      busyText="Saving…"
      wide
      onSubmit={() => (device === undefined ? add() : save(device))}
      onClose={onClose}
    >
      {notice}
      {preset !== null && (
        <p class="chosen-preset">
          {/* A device that was found on the broker brings its own kind. */}
          <b>{preset.kind === kind ? preset.label : kindNames[kind]}</b>{" "}
          <Button text="Change" of="what it is" look="inline" onClick={() => setPreset(null)} />
        </p>
      )}
      {device !== undefined && <ClassField draft={draft} saved={device.settings} />}
      <DeviceFields device={device} draft={draft} hasOwnChannels={hasOwnChannels} />
    </FormDialog>
  );
}

function guideOf({ kind, values: { source } }: DeviceDraft): ManualPlace {
  if (source === "mqtt") return "guides/mqtt-devices";
  if (source === "command") return "guides/scripts";
  if (kind !== "sensor") return "guides/devices#add-a-device";
  return source === "formula" ? "guides/formulas" : source ? "guides/own-sensors" : "guides/sensors";
}

interface FieldsProperties {
  readonly device: ListedDevice | undefined;
  readonly draft: DeviceDraft;
  readonly hasOwnChannels: boolean;
}

function DeviceFields({ device, draft, hasOwnChannels }: FieldsProperties) {
  const { hasWiring, isNew, kind, values } = draft;
  const options = optionsOf(kind, values, useOptionContext(device)).filter(({ setting }) => {
    // An existing counter has "Set count" instead.
    if (setting === "startCount") return isNew;
    return setting !== "unit" || !hasOwnChannels || values.unit !== undefined;
  });
  const tileFields = (
    <TileFields device={{ kind, channels: draft.builtInChannels }} labels={values} onChange={draft.change} />
  );
  const hasFoldedValues =
    (values.interlock ?? values.text) !== undefined ||
    options.some(({ advanced, setting }) => advanced && values[setting] !== undefined);
  return (
    <div class={hasWiring ? "device-form" : "stack"}>
      <div class="stack">
        <NameFields draft={draft} />
        {kind === "thermostat" ? <ThermostatFields draft={draft} /> : <HardwareFields draft={draft} />}
        {isNew && values.source === "mqtt" && <ClassField draft={draft} saved={{ kind }} />}
        <BootNotes draft={draft} />
        <OptionFields
          key={kind}
          options={options}
          values={values}
          startsOpen={!isNew && hasFoldedValues}
          onChange={draft.change}
        >
          <MoreScriptFields draft={draft} />
          <InterlockFields draft={draft} />
          {isNew && tileFields}
          {isNew && <OwnNameField draft={draft} />}
        </OptionFields>
        {!isNew && tileFields}
        <ChannelFields draft={draft} />
      </div>
      {hasWiring && <Drawing draft={draft} />}
    </div>
  );
}

/** A calibration belongs to its chip, or to the channels that a sensor with a source still has. */
function keptCalibration(
  { calibration, chip }: DeviceSettings,
  { channels, values }: DeviceDraft,
): DeviceSettings["calibration"] {
  if (calibration === undefined || chip !== (values.source ? undefined : values.chip)) return undefined;
  if (values.source === "formula") return undefined;
  if (!values.source) return calibration;
  const names = channels.length === 0 ? ["value"] : channels.map(({ name }) => name.trim());
  return Object.fromEntries(Object.entries(calibration).filter(([name]) => names.includes(name)));
}

/** The same query as in `edit.css`. */
const BESIDE_THE_FIELDS = "(min-width: 800px)";

function Drawing({
  draft: { kind, values, chip, hardware, headerPins, choosePin },
}: {
  readonly draft: DeviceDraft;
}) {
  const shown = Object.fromEntries([...WIRING, "drive" as const].map((name) => [name, values[name]]));
  // A bus that is still being typed is left to its default.
  const wiring = deviceSettingsSchema.safeParse(settingsOf(kind, shown)).data ?? { kind };
  const [hasRoom] = useState(() => matchMedia(BESIDE_THE_FIELDS).matches);
  // It stays mounted while another node's pins load, so that it stays unfolded.
  const header = hardware.pins?.header ?? [];
  const connection = connectionOf(header, wiring, chip);
  return (
    // A warning about the wiring must not be folded away.
    <details class="more" hidden={hardware.pins === null} open={hasRoom || connection.warning !== undefined}>
      <summary>Wiring</summary>
      <WiringDiagram
        header={header}
        connection={connection}
        choosable={headerPins.length === 1 ? (headerPins[0]?.choice?.gpios ?? []) : []}
        onChoose={(chosen) => choosePin("gpio", String(chosen))}
      />
    </details>
  );
}
