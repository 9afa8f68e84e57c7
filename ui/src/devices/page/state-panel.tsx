import { type DeviceState, shownChannels } from "@pi-controller/device-model";
import { SimulatedTag } from "../../components/badges.tsx";
import { Facts } from "../../components/panel.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { Named } from "../live/named.tsx";
import { useDeviceStore } from "../live/use-devices.ts";
import { explanationOf, lastKnownOf, type Note, progressOf } from "../notes.ts";
import { readingText } from "../precision.ts";
import { chosenValue, summaryOf } from "../summary.ts";
import { channelTitle, hasStepper } from "../texts.ts";
import { DeviceIcon } from "../tiles/device-icon.tsx";
import { StateNote } from "../tiles/state-note.tsx";
import { Answer } from "./answer.tsx";
import { CoverControls } from "./cover-controls.tsx";
import { InterlockNote } from "./interlock-note.tsx";
import { OutputControls } from "./output-controls.tsx";
import { ValueControls } from "./value-controls.tsx";

/** A device's state, with all its readings or its controls. */
export function StatePanel({ device }: { readonly device: ListedDevice }) {
  const state = useDeviceStore().stateOf(device.name);
  const { label, look, qualifier, text } = summaryOf(device, state);
  const why = explanationOf(device.kind, state);
  // For other kinds, `at` may only be when their node started.
  const readAt = ["sensor", "counter"].includes(device.kind) && state.status === "ok" ? state.at : undefined;
  const detail: Note =
    readAt === undefined
      ? [...lastKnownOf(device, state), ...progressOf(device.kind, state)]
      : ["Updated ", { time: "ago", at: readAt }];
  return (
    <section class={`panel device-state device-${look}`} aria-label="State">
      <div class="device-summary">
        <DeviceIcon device={device} look={look} />
        <div>
          {label !== undefined && <p class="muted">{label}</p>}
          <p class="device-value">
            {text}
            {qualifier !== undefined && " "}
            {qualifier !== undefined && <span class="device-qualifier">{qualifier}</span>}
          </p>
          <p class="muted">
            <StateNote note={detail} />
          </p>
        </div>
        {device.simulated === true && <SimulatedTag />}
      </div>
      <div>
        <Answer device={device} state={state} />
        {why.length > 0 && (
          <p class="device-why muted">
            <b>Why?</b> <StateNote note={why} startsSentence={look !== "unknown"} />
          </p>
        )}
      </div>
      {state.status === "stopped" && <p class="muted">{state.problem}</p>}
      {state.warning !== undefined && (
        <p class="warning">
          <Named text={state.warning} />
        </p>
      )}
      {device.kind !== "thermostat" && <Readings device={device} state={state} />}
      <Controls device={device} state={state} />
      <InterlockNote device={device} />
    </section>
  );
}

interface Properties {
  readonly device: ListedDevice;
  readonly state: DeviceState;
}

function Controls({ device, state }: Properties) {
  if (device.kind === "cover") return <CoverControls device={device} state={state} />;
  if (hasStepper(device.kind)) return <ValueControls device={device} state={state} />;
  return <OutputControls device={device} status={state.status} value={chosenValue(device, state)} />;
}

function Readings({ device, state }: Properties) {
  const channels = shownChannels(device);
  // A meter's summary has today's amount, so its total is listed even if it is the only channel.
  if (state.status !== "ok" || (channels.length < 2 && state.today === undefined)) return null;
  return (
    <Facts
      look="tiles"
      facts={channels.map((channel) => {
        const value = state.values[channel.name];
        return value !== undefined && [channelTitle(channel), readingText(device, channel, value)];
      })}
    />
  );
}
