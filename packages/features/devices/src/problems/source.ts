import type { DeviceDirectory } from "@pi-controller/device-model";
import type { Finding, Problem, ProblemSource } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { DeviceCatalog } from "../catalog.ts";
import type { DeviceChanges } from "../changes/device-changes.ts";
import type { LocalDevices } from "../local/local-devices.ts";
import { manifest } from "../manifest.ts";
import type { DevicesContext } from "../ports.ts";
import { devicesCollection } from "../records.ts";
import { guardTrip } from "./guard-trip.ts";
import type { UnfinishedComponents } from "./unfinished.ts";

/** Keeps the alerts from before a restart open. */
const NOT_LOADED: readonly Finding[] = [
  "device",
  "unreliable",
  "stuck",
  "thermostat",
  "trip",
  "warning",
  "unknown block",
].map((prefix) => ({ undecided: `${prefix} *` }));

export interface Startup {
  readonly isOver: boolean;
  /** Why this node's devices could not be loaded. */
  readonly failure?: string;
}

interface Components
  extends Pick<DevicesContext, "clock" | "documents" | "logger" | "membership" | "names" | "network">,
    UnfinishedComponents {
  readonly catalog: Pick<DeviceCatalog, "all">;
  readonly changes: Pick<DeviceChanges, "lostLabels" | "problems">;
  readonly directory: Pick<DeviceDirectory, "watchLocal">;
  readonly local: () => Pick<LocalDevices, "findings"> | undefined;
  readonly startup: () => Startup;
}

/** The code that judges devices is loaded together with them, so a mesh without any pays nothing. */
export function deviceProblems(components: Components): ProblemSource {
  const { catalog, changes, directory, local, membership, network } = components;
  return {
    current: () => [...(local()?.findings() ?? withoutDevices(components)), ...changes.lostLabels()],
    async onRequest() {
      const all = [...catalog.all().values()];
      const devices = all.flat();
      const problems = changes.problems();
      if (devices.some(({ node }) => node !== network.self))
        problems.push(...(await import("./other-nodes.ts")).meshWideProblems(components, all));
      if (devices.length > 0 && membership.all().length > 1)
        problems.push(...(await import("./unfinished.ts")).unfinishedMoves(components, all));
      return problems;
    },
    incidentOf: (event) => guardTrip(components, event),
    observe: (listener) => observeTrips(directory, listener),
  };
}

function withoutDevices(components: Components): readonly Finding[] {
  const { failure, isOver } = components.startup();
  if (failure !== undefined) return [loadFailure(components, failure), ...NOT_LOADED];
  return isOver ? [] : [{ undecided: "devices" }, ...NOT_LOADED];
}

function loadFailure({ documents, membership, network }: Components, failure: string): Problem {
  const { definitions, states } = manifest.stateFiles;
  const published = documents.own.collection(devicesCollection).all();
  return {
    key: "devices",
    severity: "critical",
    title: `The devices of ${membership.nameOf(network.self)} are not running`,
    text: asSentence(failure),
    remedy: "Check the node's disk and its log.",
    page: `nodes/${network.self}`,
    manual: "guides/disks",
    right: { verb: "list", resource: "nodes" },
    family: { devices: published.map(({ name }) => name), title: "Some devices are not working" },
    causes: [definitions, states].map(({ name }) => `unreadable ${name}`),
    alert: { topic: "disks" },
  };
}

/** Calls back when a device trips or is reset. Polling would miss a reset that a new trip follows at once. */
function observeTrips(directory: Components["directory"], listener: () => void): Unsubscribe {
  const wasTripped = new Map<string, boolean>();
  return directory.watchLocal((name, { protection }) => {
    const isTripped = protection?.trip !== undefined;
    if (wasTripped.get(name) === isTripped) return;
    wasTripped.set(name, isTripped);
    listener();
  });
}
