// Everything that is loaded only when somebody reads the journal or forwards it.
import type { FeatureContext } from "@pi-controller/feature";
import { afterLoading } from "@pi-controller/feature/state";
import { isLoopback, type Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { checkpointFormat } from "./forwarding/checkpoint.ts";
import { Forwarding, type SettingsSource } from "./forwarding/forwarding.ts";
import { type ConnectSyslog, connectSyslog } from "./forwarding/syslog-connection.ts";
import { JournalReader } from "./journal/journal-reader.ts";
import { journalctl } from "./journal/journalctl.ts";
import { sampleJournal } from "./journal/sample-journal.ts";
import type { manifest } from "./manifest.ts";

export type JournalContext = Pick<
  FeatureContext<typeof manifest>,
  "caughtUp" | "clock" | "isSimulated" | "logger" | "nodes" | "random" | "state"
>;

export interface JournalComponents {
  readonly reader: JournalReader;
  readonly forwarding: Forwarding;
  /** Runs `forwarding`. The journal can be read even while this waits for its file. */
  readonly service: Service;
}

export function createComponents(context: JournalContext, settings: SettingsSource): JournalComponents {
  const { clock, isSimulated, nodes, random, state } = context;
  const journal = isSimulated ? sampleJournal(clock, random) : journalctl();
  const checkpoint = state.open("checkpoint", checkpointFormat);
  const forwarding = new Forwarding({
    ...context,
    checkpoint,
    settings,
    journal,
    connect: isSimulated ? connectOnLoopback : connectSyslog,
    hostName: () => nodes.nameOf(nodes.self),
  });
  return {
    reader: new JournalReader(clock, journal),
    forwarding,
    service: afterLoading([checkpoint], forwarding),
  };
}

const connectOnLoopback: ConnectSyslog = async (settings, signal) => {
  if (settings.host === "localhost" || isLoopback(settings.host)) return connectSyslog(settings, signal);
  throw new MeshError("FAILED_PRECONDITION", "A simulated node forwards only to localhost");
};
