// Test doubles for the tests of edges and clients.
export { MemoryNodes } from "./memory-nodes.ts";
export * from "./samples.ts";
