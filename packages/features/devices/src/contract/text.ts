import {
  type Actor,
  type Channel,
  type DeviceInfo,
  type DeviceState,
  type Reason,
  shownChannels,
  stateWordsOf,
} from "@pi-controller/device-model";

/** Such as `on`, `closed` or `21.5 °C`. */
export function formatValue(channel: Channel, value: number): string {
  const { decimals, type, unit } = channel;
  if (type === "binary") return stateWordsOf(channel)[value === 0 ? 0 : 1];
  const isAttached = unit === "" || unit === "°" || unit.startsWith("/");
  return `${value.toFixed(decimals)}${isAttached ? "" : " "}${unit}`;
}

/** Such as `ada` or `rule night-light`. */
export function describeActor({ isSequence, isThermostat, name, type }: Actor): string {
  const causes = {
    user: name ?? "a user",
    rule: `${isThermostat === true ? "thermostat" : isSequence === true ? "sequence" : "rule"} ${name ?? ""}`.trim(),
    mqtt: "MQTT",
    timer: name ?? "time limit",
    restart: "restart",
    stop: "a stop of outputs",
  };
  return causes[type];
}

/**
 * Such as `set by ann until 14:30; thermostat frost-guard wants it on`.
 *
 * @param formatTime turns a timestamp into text
 */
export function describeReason(
  { overruled, text, until }: Reason,
  formatTime: (at: string) => string,
): string {
  const main = until === undefined ? text : `${text} until ${formatTime(until)}`;
  return overruled === undefined ? main : `${main}; ${overruled.text}`;
}

/** For an output that only waits for its interlock's dead time: the value that it is about to have, and when. */
export function pendingOn({
  reason,
}: DeviceState): { readonly value: number; readonly at: string } | undefined {
  if (reason?.source !== "interlock" || reason.overruled === undefined || reason.until === undefined)
    return undefined;
  return { value: reason.overruled.value, at: reason.until };
}

/** The values of a device that are not hidden, such as `21.5 °C, 40 %` or `Moisture 40 %`, or else its status. */
export function describeState({
  channels,
  state,
}: Pick<DeviceInfo, "channels"> & { state: DeviceState }): string {
  if (state.status !== "ok") return state.status;
  if (pendingOn(state) !== undefined) return "switching on";
  if (state.thermostat !== undefined) return describeThermostat(shownChannels({ channels }), state);
  if (state.cover !== undefined) return describeCover(state);
  if (state.sequence !== undefined) return state.sequence.phase;
  const shown = shownChannels({ channels });
  const values = shown.flatMap((channel) => {
    const value = state.values[channel.name];
    return value === undefined ? [] : `${channel.displayName ?? ""} ${formatValue(channel, value)}`.trim();
  });
  // An output on MQTT can be operated before it has reported its state.
  if (values.length === 0 && state.warning !== undefined) return "unknown";
  return values.join(", ") || (shown.length === 0 ? state.status : "idle");
}

/** Like `describeState`, for the last values of a device whose node is out of reach. */
export function describeLastKnown({
  channels,
  state: { lastKnown },
}: Pick<DeviceInfo, "channels"> & { state: DeviceState }): string | undefined {
  return lastKnown && describeState({ channels, state: { status: "ok", values: lastKnown.values } });
}

/** What a meter has counted since midnight, such as `120 L`. */
export function describeToday({
  channels,
  state,
}: Pick<DeviceInfo, "channels"> & { state: DeviceState }): string | undefined {
  const total = channels.find(({ type }) => type === "total");
  return total === undefined || state.today === undefined ? undefined : formatValue(total, state.today);
}

/** Such as `opening`, `closing to 40 %`, `40 % open` or `closed`. It stays the same during a movement. */
export function describeCover({ cover, values: { position } }: DeviceState): string {
  if (cover !== undefined && cover.motion !== "stopped") {
    const { motion, target = 0 } = cover;
    return target === 0 || target === 100 ? motion : `${motion} to ${target} %`;
  }
  if (position === undefined) return "position unknown";
  return position === 0 ? "closed" : position === 100 ? "open" : `${position} % open`;
}

/** Such as `heating at 17.2 °C, target 18.0 °C` or `off at 17.2 °C`. */
function describeThermostat(channels: readonly Channel[], { thermostat, values }: DeviceState): string {
  const part = (prefix: string, name: string) => {
    const [channel, value] = [channels.find((each) => each.name === name), values[name]];
    return channel === undefined || value === undefined ? "" : `${prefix}${formatValue(channel, value)}`;
  };
  const doing = `${thermostat?.activity}${part(" at ", "temperature")}`;
  return thermostat?.activity === "off" ? doing : `${doing}${part(", target ", "target")}`;
}
