export { memoryProcedures } from "./memory-procedures.ts";
export { MemorySecurity } from "./memory-security.ts";
