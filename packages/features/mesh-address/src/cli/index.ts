import { command, type FeatureCli, marked } from "@pi-controller/cli-kit";
import { getMeshAddress, removeMeshAddress, setMeshAddress } from "../contract/index.ts";

const NO_ADDRESS =
  "The mesh has no virtual address, at which a node that is on would answer. To set a free one of your network: " +
  "pictl mesh-address set --address 192.168.1.50";

export const cli: FeatureCli = {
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
          ? ["The address is saved, but no node can answer at it"]
          : [],
    }),
    command(removeMeshAddress, { verb: "delete" }),
  ],
};
