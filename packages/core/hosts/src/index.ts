export { explainAptFailure, runApt } from "./actions/apt-failure.ts";
export { isUnderWay } from "./actions/begun-upgrade.ts";
export { memoryCgroupState } from "./actions/memory-cgroup.ts";
export { findBusyPorts } from "./actions/network-facts.ts";
export { DEVICE_DRIVER, DEVICE_KIND, deviceSpecification, podDevicesIn } from "./actions/pod-devices.ts";
export { runChecked } from "./actions/run-checked.ts";
export * from "./actions/systemd.ts";
export * from "./card-file.ts";
export { type Host, hostActions } from "./host.ts";
export * from "./host-types.ts";
export * from "./interfaces/interface-types.ts";
export { configureInterface } from "./interfaces/interfaces.ts";
export * from "./kernel-command-line.ts";
export { localAccess } from "./local/local-access.ts";
export { runProgram } from "./local/run-program.ts";
export * from "./peer-types.ts";
export * from "./protected-root.ts";
export {
  NOT_FOUND_EXIT_CODE,
  type ProgramResult,
  type RootAccess,
  type SourceFile,
  type UnprivilegedAccess,
} from "./root-access.ts";
export {
  defineRootActions,
  directClient,
  type PrivilegedAction,
  type RootActionSet,
  type RootClient,
  type RootClientFactory,
  rootAction,
  type UnprivilegedAction,
  unprivilegedAction,
} from "./root-action.ts";
export * from "./shared-address-types.ts";
export { type MachineView, type Simulation, succeeded } from "./simulated/simulation.ts";
