import type { DeviceState } from "@pi-controller/device-model";
import { Facts } from "../../components/panel.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import { channelTitle, chosenValue, hasStepper, summaryOf, valueText } from "../texts.ts";
import { DeviceIcon } from "../tiles/device-icon.tsx";
import { StateNote } from "../tiles/state-note.tsx";
import { InterlockNote } from "./interlock-note.tsx";
import { OutputControls } from "./output-controls.tsx";
import { ValueControls } from "./value-controls.tsx";

/** A device's state, with all its readings or its controls. */
export function StatePanel({ device }: { readonly device: ListedDevice }) {
  const state = useDeviceStore().stateOf(device.name);
  const { look, text } = summaryOf(device, state);
  return (
    <section class={`panel device-state device-${look}`} aria-label="State">
      <div class="device-summary">
        <DeviceIcon kind={device.kind} look={look} />
        <div>
          <p class="device-value">{text}</p>
          <p class="muted">
            <StateNote kind={device.kind} state={state} />
          </p>
        </div>
      </div>
      {state.status === "stopped" && <p class="muted">{state.problem}</p>}
      {state.warning !== undefined && <p class="warning">{state.warning}</p>}
      {device.kind !== "thermostat" && <Readings device={device} state={state} />}
      {hasStepper(device.kind) ? (
        <ValueControls device={device} state={state} />
      ) : (
        <OutputControls device={device} status={state.status} value={chosenValue(device, state)} />
      )}
      <InterlockNote device={device} />
    </section>
  );
}

function Readings({
  device: { channels },
  state,
}: {
  readonly device: ListedDevice;
  readonly state: DeviceState;
}) {
  if (state.status !== "ok" || channels.length < 2) return null;
  return (
    <Facts
      look="tiles"
      facts={channels.map((channel) => {
        const value = state.values[channel.name];
        return value !== undefined && [channelTitle(channel), valueText(channel, value)];
      })}
    />
  );
}
