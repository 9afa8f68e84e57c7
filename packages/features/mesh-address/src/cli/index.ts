import { command, type FeatureCli, marked } from "@pi-controller/cli-kit";
import { getMeshAddress, removeMeshAddress, setMeshAddress } from "../contract/index.ts";

const NO_ADDRESS =
  "The mesh has no virtual address. To set one, choose an unused address in your network: " +
  "pictl mesh address set --address 192.168.1.50";

export const cli: FeatureCli = {
  nouns: { "mesh-address": "mesh address" },
  commands: [
    command([getMeshAddress, setMeshAddress], {
      rows: ({ address, nodes }) => nodes.map((node) => ({ ...node, address })),
      columns: [
        { title: "Address", of: ({ address }) => address },
        { title: "Node", of: ({ name }) => name },
        { title: "State", of: ({ simulated, state }) => marked(state, simulated) },
        { title: "Problem", of: ({ problem }) => problem },
      ],
      note: ({ address }) => (address === null ? NO_ADDRESS : null),
    }),
    command(setMeshAddress, {
      example: "192.168.1.50",
      problems: ({ nodes }) =>
        nodes.every(({ state }) => state === "off")
          ? ["The address was saved, but no node can serve it"]
          : [],
    }),
    command(removeMeshAddress, { name: "mesh address delete" }),
  ],
};
