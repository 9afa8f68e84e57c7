import { command, type FeatureCli, unconfirmedHostKey } from "@pi-controller/cli-kit";
import {
  createJoinFile,
  deprovisionNode,
  findMachines,
  JOIN_FILE_NAME,
  provisionNode,
} from "../contract/index.ts";

export const cli: FeatureCli = {
  hidden: ["installation get"],
  references: {
    "nodes.provision cluster": "cluster",
  },
  commands: [
    command(createJoinFile, { example: `168h 8 -l rack=a > ${JOIN_FILE_NAME}` }),
    command(findMachines, { name: "nodes find-machines" }),
    command([provisionNode, deprovisionNode], {
      problems: ({ hostKey, operation }, format) =>
        operation === null ? unconfirmedHostKey(hostKey, format) : [],
    }),
  ],
};
