import type { Mutation } from "../mutation.ts";

const folder = "packages/core/operations/src";

export const operationMutations: readonly Mutation[] = [
  {
    name: "operations-undo-nothing",
    file: `${folder}/target/step-runner.ts`,
    find: "async () => action.undo?.(input, context)",
    replace: "async () => undefined",
    why: "A step that is reported as rolled back really is.",
    invariant: "operations",
    hunt: { peers: 3, strangers: 0, minutes: 2, faultsPerPeerMinute: 0 },
  },
];
