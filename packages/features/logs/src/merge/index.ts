// Reads the logs of several nodes as one. Shared by `pictl` and the web UI, so it is safe in a browser.
export * from "./log-sources.ts";
export * from "./merged-log.ts";
