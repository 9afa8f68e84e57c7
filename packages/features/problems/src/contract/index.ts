export * from "./conflicts.ts";
export * from "./problems.ts";
