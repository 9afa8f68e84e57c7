// The names and addresses by which others reach this machine: `readMachineNames` once, `machineNamesWatch` as they change.
export { type MachineNames } from "./machine-names.ts";
export { machineNamesWatch, readMachineNames } from "./machine-names-watch.ts";
