import { command, type FeatureCli, unconfirmedHostKey } from "@pi-controller/cli-kit";
import { deprovisionNode, findMachines, provisionNode } from "../contract/index.ts";

export const cli: FeatureCli = {
  hidden: ["installation get"],
  references: {
    "nodes.provision cluster": "cluster",
  },
  commands: [
    command(findMachines, { name: "nodes find-machines" }),
    command([provisionNode, deprovisionNode], {
      problems: ({ hostKey, operation }, format) =>
        operation === null ? unconfirmedHostKey(hostKey, format) : [],
    }),
  ],
};
