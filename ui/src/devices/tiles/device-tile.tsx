import { type DeviceState, hasEvents, LAST_EVENT, titleOf } from "@pi-controller/device-model";
import type { ComponentChildren } from "preact";
import { SimulatedTag } from "../../components/badges.tsx";
import { lazyPage } from "../../components/pages.tsx";
import { useClient, useIdentity, useMay } from "../../context.ts";
import { nodePath } from "../../nodes/paths.ts";
import { Alarms } from "../../rules/alarms.tsx";
import { ControlFeedback } from "../live/control-feedback.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { type Control, useControl } from "../live/use-control.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import { briefNote, type Note, progressOf } from "../notes.ts";
import { hasParts, isPartOf, type Reported, troubleOf } from "../parts.ts";
import { devicePath } from "../paths.ts";
import { readingText } from "../precision.ts";
import { lockoutOf } from "../protection.ts";
import { hasTileControls, hasWideTile } from "../rooms.ts";
import { amountText, chosenValue, type Summary, summaryOf } from "../summary.ts";
import { channelTitle, hasStepper } from "../texts.ts";
import { CoverButtons } from "./cover-buttons.tsx";
import { DeviceIcon } from "./device-icon.tsx";
import { iconOf } from "./icon-choice.ts";
import type { LastEventSource } from "./last-event-line.tsx";
import { LevelSlider } from "./level-slider.tsx";
import { StateNote } from "./state-note.tsx";
import { Stepper } from "./stepper.tsx";
import { useMoveGuard } from "./use-move-guard.ts";
import "./tiles.css";

const LastEventLine = lazyPage(async () => (await import("./last-event-line.tsx")).LastEventLine, null);

/** An ADC has eight channels, which are left to the device's page. */
const MAX_OTHER_READINGS = 3;

interface TileOptions {
  /** Leaves out the controls. */
  readonly readOnly?: boolean;
  /** Shows the controls, but they do nothing. */
  readonly isPreview?: boolean;
  /** False if the page says once that all devices are simulated. */
  readonly marksSimulated?: boolean;
}

export function TileGrid({
  devices,
  ...options
}: TileOptions & { readonly devices: readonly ListedDevice[] }) {
  return (
    <ul class="device-grid">
      {devices.map((device) => (
        <DeviceTile key={device.name} device={device} {...options} />
      ))}
    </ul>
  );
}

export function DeviceTile({
  device,
  readOnly = false,
  marksSimulated = true,
  isPreview = false,
}: TileOptions & { readonly device: ListedDevice }) {
  const { name } = device;
  const store = useDeviceStore();
  const identity = useIdentity();
  const own = useControl(device);
  const control = isPreview ? { ...own, send: async () => {} } : own;
  const nodeHref = useMay()("get", "nodes", device.node) ? nodePath(device.node) : undefined;
  const href = device.isNode === true ? nodeHref : devicePath(name);
  const parts = hasParts(device) ? (store.devices.value ?? []).filter((each) => isPartOf(device, each)) : [];
  return (
    <Tile
      device={marksSimulated ? device : { ...device, simulated: false }}
      state={store.stateOf(name)}
      parts={parts.map((part) => ({ device: part, state: store.stateOf(part.name) }))}
      control={readOnly ? { ...control, allowed: false } : control}
      href={isPreview ? undefined : href}
      isPlain={!useMay()("update", "devices", name)}
      events={{ client: useClient(), now: () => identity.peerNow() }}
      renderNote={(note, startsSentence) => <StateNote note={note} startsSentence={startsSentence} />}
    />
  );
}

function detailOf(device: ListedDevice, state: DeviceState): Note {
  const { channels, kind, neverStale } = device;
  if (state.lastKnown !== undefined) {
    // An old rate, or a button's old state, tells nothing.
    if (kind === "counter" || isEventful(device)) return [];
    const { text } = summaryOf(device, { status: "ok", values: state.lastKnown.values });
    return [`was ${text.charAt(0).toLowerCase()}${text.slice(1)}, `, { time: "ago", at: state.lastKnown.at }];
  }
  // Any other sensor fails when its reading gets old.
  const mayBeOld = neverStale === true && channels[0]?.type === "gauge" && state.status === "ok";
  return mayBeOld && state.at !== undefined ? [{ time: "ago", at: state.at }] : progressOf(kind, state);
}

/** A button or a sequence is nearly always at rest, so its last event says more than its state. */
const isEventful = ({ kind }: ListedDevice): boolean => kind === "button" || kind === "sequence";

function showsLastEvent(device: ListedDevice): boolean {
  const { show } = device.settings;
  if (show !== undefined) return show === LAST_EVENT && hasEvents(device);
  return isEventful(device) || (["pet", "mail"].includes(iconOf(device) ?? "") && hasEvents(device));
}

/** Says in a word that a device has no value, for people who could do nothing with the reason. */
function plainSummary(summary: Summary, { problem = "" }: DeviceState): Summary {
  if (summary.look === "failed") return { ...summary, text: "Not working" };
  if (summary.look !== "unknown") return summary;
  return { ...summary, text: /^No .* yet/.test(problem) ? "No value yet" : "Unavailable" };
}

interface TileProperties {
  readonly device: ListedDevice;
  readonly state: DeviceState;
  readonly control: Control;
  /** The device's page, if that can be opened. */
  readonly href?: string | undefined;
  /** Leaves out the causes of failures, for a family member or a wall tablet. */
  readonly isPlain: boolean;
  /** Without it, the tile shows its state instead of its last event. */
  readonly events?: LastEventSource | undefined;
  /** The tile also shows their trouble and their alarms. */
  readonly parts: readonly Reported[];
  readonly renderNote: (note: Note, startsSentence: boolean) => ComponentChildren;
}

/** A tap on the icon switches a working switch, dimmer or sequence. The rest of the tile opens the device's page. */
export function Tile({ control, device, events, href, isPlain, parts, renderNote, state }: TileProperties) {
  const { kind, momentary = false } = device;
  const displayName = titleOf(device);
  const summary = isPlain ? plainSummary(summaryOf(device, state), state) : summaryOf(device, state);
  const { look } = summary;
  // A second tap cancels a command that is still waiting.
  const isOn = look === "active" || look === "pending";
  // A blocked device keeps its controls, so that a tap is answered with the reason.
  const operable = control.allowed && (isOn || look === "idle" || look === "blocked" || look === "tripped");
  const toggles = operable && ["switch", "dimmer", "sequence"].includes(kind);
  const command = isOn && !momentary ? "off" : "on";
  const lockout = lockoutOf(state);
  const refusalHasCause = lockout !== undefined && control.problem?.includes(lockout.type) === true;
  const { alarms, hasFault, notes } = troubleOf({ device, state }, parts);
  const hidesNotes = refusalHasCause || (isPlain && (look === "failed" || look === "unknown"));
  // A block's cause names the condition that has to end.
  const shownNotes = hidesNotes ? [] : notes.map((note) => (lockout ? note : briefNote(note, isPlain)));
  const detail = detailOf(device, state);
  const hasEventLine =
    events !== undefined &&
    state.status === "ok" &&
    showsLastEvent(device) &&
    (!isEventful(device) || look === "idle");
  const isEventOnly = hasEventLine && isEventful(device);
  const isWide = hasWideTile(device);
  const ref = useMoveGuard();
  const icon = <DeviceIcon device={device} look={look} />;
  return (
    <li
      ref={ref}
      class={`device-tile device-${look} ${isWide ? "device-wide" : ""} ${hasFault ? "device-faulty" : ""}`}
      aria-busy={control.busy}
    >
      {href === undefined ? (
        <span class="device-name">{displayName}</span>
      ) : (
        <a class="device-name" href={href} aria-label={toggles ? `Details of ${displayName}` : undefined}>
          {displayName}
        </a>
      )}
      {toggles ? (
        <button
          type="button"
          class="device-toggle"
          aria-label={displayName}
          {...(momentary ? {} : { role: "switch", "aria-checked": isOn })}
          onClick={() => void control.send({ value: command })}
        >
          {icon}
        </button>
      ) : (
        icon
      )}
      <div class="device-text">
        {!(operable && kind === "number") && !isEventOnly && (
          <Readings device={device} summary={summary} state={state} />
        )}
        {hasEventLine && (
          <LastEventLine
            device={device}
            state={state}
            source={events}
            fallback={isEventOnly ? (kind === "button" ? "No recent press" : summary.text) : undefined}
          />
        )}
        {detail.length > 0 && <p class="device-detail">{renderNote(detail, false)}</p>}
      </div>
      {operable && hasTileControls(device) && (
        <div class="device-controls">
          <TileControls device={device} state={state} send={control.send} />
        </div>
      )}
      <p class="device-note">
        {shownNotes.map((note, index) => (
          <span key={index}>{renderNote(note, look !== "unknown" || note !== notes[index])}</span>
        ))}
      </p>
      <Alarms alarms={alarms} brief />
      {device.simulated === true && <SimulatedTag />}
      <ControlFeedback control={control} />
    </li>
  );
}

function Readings({
  device,
  summary,
  state,
}: Pick<TileProperties, "device" | "state"> & { readonly summary: Summary }) {
  const { label, qualifier, readings = [], text } = summary;
  return (
    <p class="device-readings">
      {label !== undefined && <span>{label} </span>}
      <span class="device-value">{text}</span>
      {qualifier !== undefined && <span> {qualifier}</span>}
      {readings.slice(0, MAX_OTHER_READINGS).map((channel) => {
        const value = state.values[channel.name];
        // The unit says enough, unless the owner named the channel or it has no unit.
        const showsTitle = channel.displayName !== undefined || channel.unit === "";
        return (
          value !== undefined && (
            <span key={channel.name} title={channelTitle(channel)}>
              <span class={showsTitle ? undefined : "visually-hidden"}> {channelTitle(channel)} </span>
              {channel.type === "total" && device.meter === undefined
                ? amountText(channel, value)
                : readingText(device, channel, value)}
            </span>
          )
        );
      })}
    </p>
  );
}

interface ControlsProperties {
  readonly device: ListedDevice;
  readonly state: DeviceState;
  readonly send: Control["send"];
}

function TileControls({ device, state, send }: ControlsProperties) {
  const [channel] = device.channels;
  if (device.kind === "cover") return <CoverButtons device={device} send={send} brief />;
  if (channel === undefined) return null;
  const value = chosenValue(device, state);
  const common = {
    label: `${channelTitle(channel)} of ${titleOf(device)}`,
    channel,
    onChoose: (chosen: number) => send({ value: chosen }),
  };
  if (!hasStepper(device.kind)) return <LevelSlider {...common} value={value} />;
  return value === undefined ? null : <Stepper {...common} value={value} />;
}
