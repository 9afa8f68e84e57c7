import { ageText, command, type FeatureCli, idsOnly, SAMPLE_ULID } from "@pi-controller/cli-kit";
import { listOperations } from "../contract/index.ts";

export { followOperation } from "./follow-operation.ts";

export const cli: FeatureCli = {
  catalogs: {
    operation: {
      sample: SAMPLE_ULID,
      list: async (client) => idsOnly((await client.call(listOperations, {})).items),
    },
  },
  references: {
    "operations id": "operation",
  },
  commands: [
    command(listOperations, {
      rows: ({ items }) => items,
      columns: [
        { title: "Id", of: ({ id }) => id },
        { title: "State", of: ({ state }) => state },
        { title: "Progress", of: ({ progress }) => `${Math.floor(progress * 100)} %` },
        { title: "By", of: ({ by }) => by },
        { title: "Age", of: ({ createdAt }) => ageText(createdAt) },
        { title: "What", of: ({ title }) => title },
      ],
      boards: ({ items }) => items.flatMap(({ steps }) => steps.flatMap(({ node }) => node ?? [])),
    }),
  ],
};
