export { JobPins, type JobPinsPorts } from "./job-pins.ts";
export { resolveLimits } from "./limits.ts";
export type { Program, Runner, RunRequest } from "./runner.ts";
export { SupervisedRunner } from "./supervised-runner.ts";
export { SystemdLauncher } from "./systemd-launcher.ts";
