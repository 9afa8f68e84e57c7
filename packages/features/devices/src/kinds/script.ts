// Devices of any kind that are connected through a command.
import { textProblem } from "@pi-controller/device-model/formula";
import { type DeviceSettings, type SettingName, settingsWithScript } from "../contract/index.ts";
import { invalid, type Surroundings } from "./kind.ts";

/** @throws MeshError INVALID_ARGUMENT that names the field */
export function checkScript(settings: DeviceSettings, { devices }: Pick<Surroundings, "devices">): void {
  const { command, intervalSeconds = 1, kind, source, text } = settings;
  if (source !== "command") throw invalid("source", `must be command for a ${kind} with a script`);
  if (settings.unattendedSeconds !== undefined && kind !== "sensor")
    throw invalid("unattendedSeconds", "does not apply to a command, which the output guard cannot reach");
  const stray = (Object.keys(settings) as SettingName[]).find(
    (name) => settings[name] !== undefined && !settingsWithScript(kind).includes(name),
  );
  if (stray !== undefined) {
    const advice = stray === "gpio" ? ". List the pins that it claims in gpios" : "";
    throw invalid(stray, `does not apply to a ${kind} with the source command${advice}`);
  }
  if (command === undefined) throw invalid("command", `is required for a ${kind} with the source command`);
  if (intervalSeconds < 1) throw invalid("intervalSeconds", "must be at least 1 for a command");
  const { staleAfterSeconds, stream } = settings;
  if (staleAfterSeconds !== undefined && (staleAfterSeconds !== null || stream !== true))
    throw invalid("staleAfterSeconds", "must be never for a command, and needs stream: true");
  const problem = textProblem(text, (name) => devices().find((device) => device.name === name));
  if (problem !== undefined) throw invalid("text", problem);
}
