import type { Mutation } from "../mutation.ts";

const folder = "packages/core/telemetry/src";

export const telemetryMutations: readonly Mutation[] = [
  {
    name: "metrics-history-unbounded",
    file: `${folder}/metrics/metrics-history.ts`,
    find: "if (tooMany > 0) list.splice(0, tooMany);",
    replace: "if (tooMany > list.length) list.splice(0, tooMany);",
    why: "The total history of all nodes is bounded.",
    invariant: "bounds",
    hunt: { peers: 2, strangers: 0, minutes: 27, faultsPerPeerMinute: 0 },
  },
  {
    name: "metrics-are-resent",
    file: `${folder}/metrics/metrics-exchange.ts`,
    find: `const samples = this.#unsent;
    this.#unsent = [];`,
    replace: "const samples = this.#unsent;",
    why: "A sample is sent once.",
    invariant: "bounds",
    hunt: { peers: 3, minutes: 1, faultsPerPeerMinute: 0 },
  },
  {
    name: "events-are-resent",
    file: `${folder}/events.ts`,
    find: `    this.#queue = [];
    this.#longBatchTimer`,
    replace: "    this.#longBatchTimer",
    why: "An event is sent once, so traffic does not grow with the history.",
    invariant: "bounds",
    hunt: { peers: 3, minutes: 1, faultsPerPeerMinute: 0 },
  },
];
