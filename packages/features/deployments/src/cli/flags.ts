import { contextFlag, outputFlag } from "@pi-controller/cli-kit";

const commonFlags = {
  "dry-run": { help: "Show what would happen, but change nothing" },
  output: outputFlag,
  context: contextFlag,
} as const;

const fileFlag = { value: "FILE", short: "f", help: "The same as the argument" } as const;

const waitFlags = {
  "no-wait": { help: "Do not wait for the rollout" },
  timeout: { value: "DURATION", help: "Stop waiting after this time; the rollout continues (default: 15m)" },
} as const;

/** Flags that describe a deployment of a stored package, as an alternative to a file. */
export const requestFlags = {
  package: { value: "NAME[@VERSION]", help: "Deploy a stored package, instead of a file" },
  class: { value: "KEY", help: "With --package: the class, if it has several" },
  name: { value: "NAME", help: "With --package: the app's name (default: the class)" },
  availability: { value: "PERCENT", help: "With --package: the required availability, such as 99.9%" },
  throughput: { value: "RPS", help: "With --package: the required requests a second" },
  "p99-latency": { value: "TIME", help: "With --package: the highest p99 latency, such as 250ms" },
} as const;

export const packageFlags = { file: fileFlag, ...commonFlags } as const;

export const applyFlags = {
  file: fileFlag,
  cluster: { value: "NAME", multiple: true, help: "Deploy to this cluster, whatever the file says" },
  ...requestFlags,
  force: {
    help: "Make a revision even if nothing changed, the file is stale, or the name belongs to another class",
  },
  ...waitFlags,
  ...commonFlags,
} as const;

export const undoFlags = {
  revision: { value: "NUMBER", help: "The revision to go back to (default: the last one that worked)" },
  "overruled-id": { value: "ID", help: "Restore a revision that was overruled by a concurrent change" },
  ...waitFlags,
  ...commonFlags,
} as const;
