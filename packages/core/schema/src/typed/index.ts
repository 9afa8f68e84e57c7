export * from "./host-port.ts";
