export { explainAptFailure, runApt } from "./actions/apt-failure.ts";
export { findDisk } from "./actions/facts.ts";
export * from "./actions/folders.ts";
export * from "./actions/inhibitors.ts";
export { acceptsLoginClaim, loginActions } from "./actions/machine-login.ts";
export { memoryCgroupState } from "./actions/memory-cgroup.ts";
export { findBusyPorts, findSockets } from "./actions/network-facts.ts";
export { runChecked, withoutSecrets } from "./actions/run-checked.ts";
export * from "./actions/systemd.ts";
export * from "./argument-types.ts";
export * from "./card-file.ts";
export { cleanText } from "./clean-text.ts";
export { type Host, hostActions } from "./host.ts";
export * from "./host-types.ts";
export * from "./k3s/k3s-types.ts";
export * from "./kernel-command-line.ts";
export { type LocalFiles, localAccess, localFiles } from "./local/local-access.ts";
export { runProgram } from "./local/run-program.ts";
export * from "./package/package-types.ts";
export * from "./protected-root.ts";
export {
  NOT_FOUND_EXIT_CODE,
  type ProgramResult,
  type RootAccess,
  type SourceFile,
  type UnprivilegedAccess,
  unfinished,
} from "./root-access.ts";
export {
  defineRootActions,
  directClient,
  type PrivilegedAction,
  type RootAction,
  type RootActionSet,
  type RootClient,
  type RootClientFactory,
  rootAction,
  type UnprivilegedAction,
  unprivilegedAction,
} from "./root-action.ts";
export { type MachineView, type Simulation, succeeded } from "./simulated/simulation.ts";
