import type { Mutation } from "../mutation.ts";

const folder = "packages/core/roster/src";

export const nodesMutations: readonly Mutation[] = [
  {
    name: "nodes-correct-themselves-once",
    file: `${folder}/self-registration.ts`,
    find: `      this.#isScheduled = false;
      return this.#correct();`,
    replace: "      return this.#correct();",
    why: "A node corrects its entry every time it is changed, and gives up a conflicting name.",
    invariant: "roster",
    hunt: {
      peers: 8,
      strangers: 0,
      minutes: 1,
      scenario: "trust",
      faultsPerPeerMinute: 0.5,
      weights: { partition: 1 },
    },
  },
  {
    name: "nodes-name-conflict-unresolved",
    file: `${folder}/directory.ts`,
    find: "uniqueNodeName(node.name, node.id, taken);",
    replace: "uniqueNodeName(node.name, node.id, new Set());",
    why: "If two nodes have the same name, the later one is renamed.",
    invariant: "roster",
    hunt: {
      peers: 8,
      strangers: 0,
      minutes: 1,
      scenario: "trust",
      faultsPerPeerMinute: 0.5,
      weights: { partition: 1 },
    },
  },
];
