import { command, type FeatureCli, plainText, tableText } from "@pi-controller/cli-kit";
import { hexByte } from "@pi-controller/hardware/schemas";
import { listChips, type SensorScan, scanSensors } from "../contract/index.ts";

export const cli: FeatureCli = {
  nouns: { sensors: "devices sensors" },
  commands: [
    command(listChips, {
      rows: ({ items }) => items,
      columns: [
        { title: "Chip", of: ({ id }) => id },
        { title: "Connection", of: ({ connection }) => connection },
        {
          title: "Address",
          of: ({ defaults: { address } }) => (address === undefined ? null : hexByte(address)),
        },
        { title: "Measures", of: ({ summary }) => summary },
      ],
    }),
    command(scanSensors, { example: "greenhouse", text: scanText }),
  ],
};

async function scanText({ hints, items }: SensorScan, width?: number): Promise<string> {
  const notes = hints.map((hint) => `${plainText(hint)}\n`).join("");
  if (items.length === 0) return `No sensors found.\n${notes}`;
  const table = await tableText(
    items,
    [
      { title: "Location", of: ({ location }) => location },
      { title: "Likely chip", of: ({ chips }) => chips.join(" or ") || "unknown" },
      { title: "In use", of: ({ inUse }) => (inUse ? "yes" : "no") },
    ],
    width,
  );
  return table + notes;
}
