import { command, type FeatureCli } from "@pi-controller/cli-kit";
import { membershipStateLabels } from "@pi-controller/schema";
import { getRing, lookUpKey, type RingLayout } from "../contract/index.ts";
import { linkCommands } from "./links.ts";

export const cli: FeatureCli = {
  nouns: { ring: "mesh ring", topology: "mesh topology" },
  commands: [
    command(getRing, {
      example: "-l role=cache",
      rows: ({ members }) => members.toSorted((one, other) => one.name.localeCompare(other.name)),
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "State", of: ({ state }) => membershipStateLabels[state] },
        { title: "Weight", of: ({ weight }) => weight },
        { title: "Virtual nodes", of: ({ virtualNodes }) => virtualNodes, isWide: true },
        { title: "Share", of: ({ share }) => `${(share * 100).toFixed(1)}%` },
      ],
      note: ringNote,
    }),
    command(lookUpKey, {
      example: "sensor-17 --replicas 2",
      rows: ({ owners }) => owners,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "State", of: ({ state }) => membershipStateLabels[state] },
      ],
    }),
    ...linkCommands,
  ],
};

export function ringNote({
  members,
  problems,
  replicas,
  version,
}: Omit<RingLayout, "members"> & { readonly members: readonly unknown[] }): string {
  const summary =
    members.length === 0
      ? "No node matches these labels"
      : `Version ${version}, replication factor ${replicas}`;
  return [summary, ...problems].join(". ");
}
