export * from "./removals.ts";
export * from "./renew-in-batches.ts";
export * from "./signatures.ts";
