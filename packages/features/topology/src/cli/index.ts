import { command, type FeatureCli } from "@pi-controller/cli-kit";
import { getRing, lookUpKey } from "../contract/index.ts";

export const cli: FeatureCli = {
  commands: [
    command(getRing, {
      example: "-l role=cache",
      rows: ({ members }) => members.toSorted((one, other) => one.name.localeCompare(other.name)),
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "State", of: ({ state }) => state },
        { title: "Weight", of: ({ weight }) => weight },
        { title: "Virtual nodes", of: ({ virtualNodes }) => virtualNodes, isWide: true },
        { title: "Share", of: ({ share }) => `${(share * 100).toFixed(1)}%` },
      ],
      note: ({ problems, replicas, version }) =>
        [`Version ${version}, replication factor ${replicas}`, ...problems].join(". "),
    }),
    command(lookUpKey, {
      example: "sensor-17 --replicas 2",
      rows: ({ owners }) => owners,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "State", of: ({ state }) => state },
      ],
    }),
  ],
};
