import { command, type FeatureCli, unconfirmedHostKey } from "@pi-controller/cli-kit";
import { deprovisionNode, provisionNode } from "../contract/index.ts";

export const cli: FeatureCli = {
  references: {
    "nodes.provision cluster": "cluster",
  },
  commands: [
    command([provisionNode, deprovisionNode], {
      problems: ({ hostKey, operation }, format) =>
        operation === null ? unconfirmedHostKey(hostKey, format) : [],
    }),
  ],
};
