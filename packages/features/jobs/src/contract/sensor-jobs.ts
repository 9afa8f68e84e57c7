import type { JobSpec } from "./spec.ts";

/** Marks the service that runs a device's command. Its value is the device's name. */
export const SENSOR_VARIABLE = "PICTL_SENSOR";

/** Whether a job belongs to a device, and is created, changed and deleted with it. */
export function isSensorJob({ env, service }: Pick<JobSpec, "env" | "service">): boolean {
  return service && Object.hasOwn(env, SENSOR_VARIABLE);
}

/** Whether a device's job has a mode, its fourth argument. It then takes values from its node, or prints lines of which none may be lost. */
export function isPipedScript({ command }: Pick<JobSpec, "command">): boolean {
  return command.length > 3;
}
