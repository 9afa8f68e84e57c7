// The engine behind a restore, a node's replacement, new keys and an old card. Import it lazily, except for its types.
export type * from "./handover.ts";
export * from "./order.ts";
export * from "./part-tasks.ts";
export * from "./run.ts";
export * from "./steps.ts";
