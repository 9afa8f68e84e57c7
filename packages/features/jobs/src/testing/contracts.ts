// Separate from index.ts, because these need vitest and the simulation runs without it.
export * from "./process-contract.ts";
export * from "./runner-contract.ts";
