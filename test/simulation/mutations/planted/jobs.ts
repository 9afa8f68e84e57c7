import type { HuntScale, Mutation } from "../mutation.ts";

const folder = "packages/features/jobs/src";
const scale: HuntScale = { scenario: "jobs", peers: 3, minutes: 1, faultsPerPeerMinute: 4 };

export const jobMutations: readonly Mutation[] = [
  {
    name: "jobs-no-deadline",
    file: `${folder}/execution/task.ts`,
    find: "deadlineMs: this.#lock?.deadlineMs,",
    replace: "",
    why: "A run ends before its lock does, even if its peer is paused or dead.",
    invariant: "job-overlap",
    hunt: { ...scale, faultsPerPeerMinute: 2, weights: { kill: 1, pause: 1 } },
  },
  {
    name: "jobs-start-not-synced",
    file: `${folder}/execution/task.ts`,
    find: 'this.#progressAt("started"), isDurable: true }',
    replace: 'this.#progressAt("started"), isDurable: false }',
    why: "A power cut does not make a run start twice.",
    invariant: "job-repeats",
    hunt: { ...scale, weights: { "power-off": 1 } },
  },
  {
    name: "jobs-ignore-note",
    file: `${folder}/execution/executor.ts`,
    find: "of [note, ...statuses.map((status) => status.progress)])",
    replace: "of [])",
    why: "The next holder of a job's lock finds out what has run before.",
    invariant: "job-repeats",
    hunt: { ...scale, peers: 5, faultsPerPeerMinute: 2 },
  },
  {
    name: "jobs-restart-drops-custody",
    file: `${folder}/scheduler.ts`,
    find: "this.#custodian.start();",
    replace: "",
    why: "An accepted job runs even if all of its custodians restart.",
    invariant: "job-outcomes",
    hunt: { ...scale, weights: { "power-off": 1 } },
  },
  {
    name: "jobs-start-before-catch-up",
    file: `${folder}/execution/startup-check.ts`,
    find: "await abortable(caughtUp, signal);",
    replace: "",
    why: "A service that was deleted or paused while its node was off does not start again.",
    invariant: "job-stale-orders",
    hunt: { ...scale, faultsPerPeerMinute: 2, weights: { "power-off": 1 } },
  },
  {
    name: "jobs-ignore-witnesses",
    file: `${folder}/execution/startup-check.ts`,
    find: ".flatMap(({ witnessed }) => witnessed ?? [])",
    replace: ".flatMap(() => [])",
    why: "An old copy on the same card does not repeat a run that other nodes know of.",
    invariant: "job-repeats",
    // One copy, made shortly before the schedules come due.
    hunt: {
      ...scale,
      minutes: 0.5,
      quietMs: 27_000,
      lingerMs: 15_000,
      faultsPerPeerMinute: 0.5,
      weights: { "old-disk": 1 },
    },
  },
];
