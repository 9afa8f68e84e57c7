import type { Mutation } from "../mutation.ts";

const folder = "packages/core/mesh/src/connector";

export const connectorMutations: readonly Mutation[] = [
  {
    name: "connector-sparse-in-small-meshes",
    file: `${folder}/neighbours.ts`,
    find: "if (ring.length <= FULL_MESH_SIZE) return",
    replace: "if (ring.length <= Math.log2(FULL_MESH_SIZE)) return",
    why: "In a small mesh, every peer connects to all others, and no connection is closed as surplus.",
    invariant: "connections",
    hunt: { peers: 7, strangers: 0, minutes: 2, faultsPerPeerMinute: 0 },
  },
];
