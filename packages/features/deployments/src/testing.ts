// For tests and benchmarks that run a cluster's leader in their own process.
export { Leader } from "./operator/leader.ts";
export { runtimePath, runtimesPath } from "./operator/paths.ts";
export type { LiveChild } from "./runtime/children.ts";
export { type ClassRuntime, currentStatus } from "./runtime/class-runtime.ts";
export type { RuntimeExtension } from "./runtime/extension.ts";
export type { ClassRuntimes } from "./runtime/leader-term.ts";
export { objectName, RUNTIME_LABEL } from "./runtime/names.ts";
export type { ClassRuntimeSpec, FunctionSpec } from "./runtime/spec.ts";
export type { ClassRuntimeStatus } from "./runtime/status.ts";
export { deleteVolumes, retainVolumes } from "./volumes/volume-claims.ts";
