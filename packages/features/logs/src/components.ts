// Everything that is loaded only when somebody reads the journal or forwards it.
import type { FeatureContext } from "@pi-controller/feature";
import { isLoopback } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { checkpointFile } from "./forwarding/checkpoint-file.ts";
import { Forwarding } from "./forwarding/forwarding.ts";
import { type ConnectSyslog, connectSyslog } from "./forwarding/syslog-connection.ts";
import { JournalReader } from "./journal/journal-reader.ts";
import { journalctl } from "./journal/journalctl.ts";
import { sampleJournal } from "./journal/sample-journal.ts";

export type JournalContext = Pick<
  FeatureContext,
  | "calls"
  | "caughtUp"
  | "clock"
  | "documents"
  | "isSimulated"
  | "logger"
  | "nodes"
  | "now"
  | "random"
  | "signatures"
  | "trust"
>;

export interface JournalComponents {
  readonly reader: JournalReader;
  readonly forwarding: Forwarding;
}

export function createComponents(context: JournalContext, checkpointPath: string): JournalComponents {
  const { clock, isSimulated, logger, nodes, random } = context;
  const journal = isSimulated ? sampleJournal(clock, random) : journalctl();
  return {
    reader: new JournalReader(clock, journal),
    forwarding: new Forwarding({
      ...context,
      journal,
      connect: isSimulated ? connectOnLoopback : connectSyslog,
      hostName: () => nodes.nameOf(nodes.self),
      checkpoints: checkpointFile(checkpointPath, logger),
    }),
  };
}

const connectOnLoopback: ConnectSyslog = async (settings, signal) => {
  if (settings.host === "localhost" || isLoopback(settings.host)) return connectSyslog(settings, signal);
  throw new MeshError("FAILED_PRECONDITION", "A simulated node forwards only to localhost");
};
