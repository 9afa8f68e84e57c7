// How an output goes on after a move or a rename, judged by its last state.
import type { Actor, DeviceCommand, DeviceState, DeviceTrip } from "@pi-controller/device-model";
import { isOutput } from "../contract/index.ts";
import type { DeviceRecord } from "../records.ts";

/**
 * An overriding "off" does not outlast a move or a rename, nor a pause a move. Rules would then switch the output on.
 *
 * @returns the trip that keeps such an output off instead; undefined for any other device
 */
export function tripForHeldOutput({ isKeptOff }: DeviceState, nowMs: number): DeviceTrip | undefined {
  if (isKeptOff !== true) return undefined;
  const text = "tripped because it was being kept off when it was moved or renamed";
  return { cause: "kept-off", text, since: new Date(nowMs).toISOString() };
}

/** The command that keeps an output on, if one does. Standing rules and thermostats ask again by themselves. */
export function lastingCommandOf(
  { channels, settings }: DeviceRecord,
  { changedBy, reason, values }: DeviceState,
  nowMs: number,
): { readonly command: DeviceCommand; readonly by: Actor } | undefined {
  const value = values[channels[0]?.name ?? ""] ?? 0;
  const isCommanded = reason?.source === "command" || reason?.source === "restart";
  if (!isOutput(settings.kind) || value === 0 || !isCommanded || settings.pulseMs !== undefined)
    return undefined;
  // Unlike the state's own `until`, this includes the end of an override.
  const { until } = reason;
  const forSeconds = until === undefined ? undefined : (Date.parse(until) - nowMs) / 1_000;
  // A rule starts again on the new node, and would never send the "off" that was to follow its "on".
  if (changedBy?.type === "rule" && forSeconds === undefined && settings.virtual !== true) return undefined;
  if (forSeconds !== undefined && forSeconds < 1) return undefined;
  return {
    command: { value: settings.kind === "switch" ? "on" : value, forSeconds },
    by: changedBy ?? { type: "restart" },
  };
}

/** Such an output must not adopt its state on MQTT. That would count as a command, and override the rule or thermostat. */
export function isSetByRule({ reason }: DeviceState): boolean {
  return ["fallback", "shortest-time", "standing", "thermostat"].includes(reason?.source ?? "");
}
