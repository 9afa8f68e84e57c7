export * from "./conflicts.ts";
export * from "./deletions.ts";
export * from "./problems.ts";
