import type { DeviceState } from "@pi-controller/device-model";
import { Icon } from "../../components/icon.tsx";
import { Problem } from "../../components/loaded-content.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { useControl } from "../live/use-control.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import { devicePath } from "../paths.ts";
import { channelTitle, chosenValue, hasStepper, summaryOf, valueText } from "../texts.ts";
import { DeviceIcon } from "./device-icon.tsx";
import { LevelSlider } from "./level-slider.tsx";
import { StateNote } from "./state-note.tsx";
import { Stepper } from "./stepper.tsx";
import "./tiles.css";

/** An ADC has eight channels, which are left to the device's page. */
const MAX_OTHER_READINGS = 3;

export function TileGrid({ devices }: { readonly devices: readonly ListedDevice[] }) {
  return (
    <ul class="device-grid">
      {devices.map((device) => (
        <DeviceTile key={device.name} device={device} />
      ))}
    </ul>
  );
}

/** A tap on the tile switches a working switch or dimmer, and opens the page of any other device. */
function DeviceTile({ device }: { readonly device: ListedDevice }) {
  const { name, displayName, kind, momentary = false } = device;
  const state = useDeviceStore().stateOf(name);
  const control = useControl(device);
  const { look, text } = summaryOf(device, state);
  const value = chosenValue(device, state);
  const [channel] = device.channels;
  // A second tap cancels a command that is still waiting.
  const isOn = look === "active" || look === "pending";
  const operable = control.allowed && (isOn || look === "idle");
  const steps = operable && hasStepper(kind);
  const toggle = () => void control.send({ value: isOn && !momentary ? "off" : "on" });
  return (
    <li class={`device-tile device-${look}`} aria-busy={control.busy}>
      <DeviceIcon kind={kind} look={look} />
      {operable && (kind === "switch" || kind === "dimmer") ? (
        <>
          <button
            type="button"
            class="device-name"
            {...(momentary ? {} : { role: "switch", "aria-checked": isOn })}
            onClick={toggle}
          >
            {displayName}
          </button>
          <a class="device-more" href={devicePath(name)} aria-label={`Details of ${displayName}`}>
            <Icon name="back" />
          </a>
        </>
      ) : (
        <a class="device-name" href={devicePath(name)}>
          {displayName}
        </a>
      )}
      {!(steps && kind === "number") && <p class="device-value">{text}</p>}
      {kind !== "thermostat" && <OtherReadings device={device} state={state} />}
      {steps && channel !== undefined && value !== undefined && (
        <Stepper
          label={`${channelTitle(channel)} of ${displayName}`}
          channel={channel}
          value={value}
          onChoose={(chosen) => control.send({ value: chosen })}
        />
      )}
      {operable && (kind === "dimmer" || kind === "servo") && channel !== undefined && (
        <LevelSlider
          label={`${channelTitle(channel)} of ${displayName}`}
          channel={channel}
          value={value}
          onChoose={(level) => control.send({ value: level })}
        />
      )}
      <p class="device-note">
        <StateNote kind={kind} state={state} brief />
      </p>
      <Problem text={control.problem} />
    </li>
  );
}

function OtherReadings({ device, state }: { readonly device: ListedDevice; readonly state: DeviceState }) {
  const others = state.status === "ok" ? device.channels.slice(1, 1 + MAX_OTHER_READINGS) : [];
  if (others.length === 0) return null;
  return (
    <p class="device-readings">
      {others.map((channel) => {
        const value = state.values[channel.name];
        return (
          value !== undefined && (
            <span key={channel.name} title={channelTitle(channel)}>
              <span class="visually-hidden">{channelTitle(channel)} </span>
              {valueText(channel, value)}
            </span>
          )
        );
      })}
    </p>
  );
}
