import { type BackgroundWork, command, type FeatureCli, table } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import {
  catchUpText,
  disableCatchUp,
  enableCatchUp,
  listSystems,
  listUpgrades,
  peerPackages,
  planSystemUpgrade,
  sharePackage,
  startSystemUpgrade,
  startUpgrade,
  uploadPackage,
} from "../contract/index.ts";
import { debianCommands } from "./debian.ts";
import { updateCommands } from "./updates.ts";

type UpgradeList = z.infer<typeof listUpgrades.output>;

const packing: BackgroundWork<null> = {
  what: "the node to package its version",
  async poll(client) {
    const { sharing } = await client.call(listUpgrades, {});
    if (sharing?.state === "failed")
      throw new MeshError("INTERNAL", `Could not share the version: ${sharing.reason}`);
    return sharing === null ? { output: null } : undefined;
  },
};

export const cli: FeatureCli = {
  nouns: {
    "debian-updates": "updates debian",
    "mesh-version": "updates catch-up",
    "upgrade-packages": "updates offline",
    updates: "updates pi-controller",
    upgrades: "updates offline",
  },
  catalogs: {
    package: {
      sample: "0.5.0",
      list: async (client) =>
        (await client.call(listUpgrades, {})).packages.map(({ version }) => ({ id: version })),
    },
  },
  references: {
    "upgrades version": "package",
  },
  commands: [
    command(listUpgrades, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "Version", of: ({ version }) => version ?? "unknown" },
        { title: "Architecture", isWide: true, of: ({ architecture }) => architecture },
        { title: "Note", of: upgradeNote },
      ],
      note: (list) =>
        list.sharing?.state === "failed"
          ? `Could not share a version: ${list.sharing.reason}`
          : (catchUpText(list) ?? null),
      moreTables: [
        table(
          ({ packages }: UpgradeList) => packages,
          [
            { title: "Package", of: ({ version }) => version },
            { title: "Architecture", of: ({ architecture }) => architecture },
            { title: "Nodes", of: ({ holders }) => holders.length },
            { title: "Confirmed", of: ({ confirmed }) => (confirmed ? "yes" : "no") },
          ],
        ),
      ],
    }),
    command(startUpgrade, { name: "updates offline install" }),
    command(planSystemUpgrade, { name: "updates system plan" }),
    command(startSystemUpgrade, { name: "updates system install" }),
    command(listSystems, {
      name: "updates system list",
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "System", of: ({ operatingSystem }) => operatingSystem ?? "unknown" },
        { title: "Kernel", of: ({ kernel }) => kernel },
        { title: "Note", of: upgradeNote },
      ],
    }),
    command(enableCatchUp, {
      name: "updates catch-up enable",
      text: async ({ version }) => `Older nodes now upgrade to ${version} by themselves.\n`,
    }),
    command(disableCatchUp, {
      name: "updates catch-up disable",
      emptyText: "Older nodes now keep their version",
    }),
    ...updateCommands,
    command(sharePackage, { waitFor: packing }),
    command(uploadPackage, { example: "pi-controller_0.4.0_arm64.deb" }),
    command(peerPackages.procedures.history, { example: "0.5.0 arm64" }),
    command(peerPackages.procedures.undo, { example: "0.5.0 arm64" }),
    ...debianCommands,
  ],
};

interface UpgradedNode {
  readonly isAlive: boolean;
  readonly obstacle: string | null;
  readonly simulated?: boolean | undefined;
  readonly heldPackages?: readonly string[] | undefined;
}

function upgradeNote({ heldPackages = [], isAlive, obstacle, simulated }: UpgradedNode): string {
  const notes = [
    obstacle ?? (isAlive ? null : "down"),
    simulated === true ? "simulated: upgrades install nothing" : null,
    heldPackages.length === 0 ? null : `on hold: ${heldPackages.join(", ")}`,
  ];
  return notes.filter((note) => note !== null).join("; ");
}
