/** The contract for clients. It leaves out the schemas of the custom resources, which the web UI does not need. */
export * from "./cluster-pins.ts";
export * from "./holder.ts";
