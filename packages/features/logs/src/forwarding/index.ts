// The forwarder and its real adapters, for the system test and the benchmark.
export type { Journal } from "../journal/journal.ts";
export { journalctl } from "../journal/journalctl.ts";
export { Forwarder } from "./forwarder.ts";
export { connectSyslog } from "./syslog-connection.ts";
