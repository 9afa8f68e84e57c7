// The names and addresses by which others reach this machine: `readMachineNames` once, `MachineNamesWatch` as they change.
export { type MachineNames } from "./machine-names.ts";
export { MachineNamesWatch, readMachineNames } from "./machine-names-watch.ts";
