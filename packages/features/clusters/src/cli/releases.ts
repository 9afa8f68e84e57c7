import { type BackgroundWork, type Column, type CommandEntry, command, table } from "@pi-controller/cli-kit";
import type * as z from "zod";
import {
  confirmRelease,
  downloadRelease,
  importRelease,
  listReleases,
  type ReleaseList,
  type ReleaseTransfer,
  releaseFiles,
  uploadReleaseFile,
} from "../contract/index.ts";

export const SAMPLE_VERSION = "v1.37.2+k3s1";

const transferColumns: readonly Column<ReleaseTransfer>[] = [
  { title: "Version", of: ({ version }) => version },
  { title: "File", of: ({ fileName }) => fileName },
  { title: "Transfer", of: ({ state }) => state },
  { title: "Problem", of: ({ reason }) => reason },
];

const fileTransfers: BackgroundWork<z.infer<typeof importRelease.output>> = {
  what: "the files",
  async poll(client, started) {
    const list = await client.call(listReleases, {});
    const now = started.transfers.map((begun) => {
      const isSame = ({ fileName, version }: Pick<typeof begun, "fileName" | "version">) =>
        fileName === begun.fileName && version === begun.version;
      const transfer = list.transfers.find(isSame);
      if (transfer !== undefined) return transfer;
      // The node keeps transfers in memory, and only the latest ones.
      if (list.items.some(isSame)) return { ...begun, state: "done" as const };
      return { ...begun, state: "failed" as const, reason: "The transfer was lost; did the node restart?" };
    });
    const isOver = now.every(({ state }) => state === "done" || state === "failed");
    return isOver ? { output: { transfers: now } } : undefined;
  },
};

const SAMPLE_FILE = `${SAMPLE_VERSION} k3s-arm64`;

export const releaseCommands: readonly CommandEntry[] = [
  command(listReleases, {
    rows: ({ items }) => items,
    columns: [
      { title: "Version", of: ({ version }) => version },
      { title: "File", of: ({ fileName }) => fileName },
      { title: "Size", of: ({ bytes }) => `${Math.round(bytes / 1_000_000)} MB` },
      { title: "Nodes", of: ({ holders }) => holders.length },
      { title: "Confirmed", of: ({ confirmed }) => (confirmed ? "yes" : "no") },
      { title: "SHA-256", isWide: true, of: ({ sha256 }) => sha256 },
    ],
    moreTables: [
      table(
        ({ transfers }: ReleaseList) => transfers.filter(({ state }) => state !== "done"),
        transferColumns,
      ),
    ],
    note({ available, items }) {
      const others = available.filter((version) => !items.some((item) => item.version === version));
      return others.length === 0 ? null : `Available to download or install: ${others.join(", ")}`;
    },
  }),
  command([downloadRelease, importRelease], {
    example: SAMPLE_VERSION,
    waitFor: fileTransfers,
    rows: ({ transfers }) => transfers,
    columns: transferColumns,
    problems: ({ transfers }) =>
      transfers.flatMap(({ fileName, reason, state }) =>
        state === "failed" ? [`${fileName}: ${reason}`] : [],
      ),
  }),
  command(confirmRelease, { example: `${SAMPLE_VERSION} "$(sha256sum k3s-arm64 | cut -c-64)"` }),
  command(uploadReleaseFile, { example: SAMPLE_FILE }),
  command(releaseFiles.procedures.history, { example: SAMPLE_FILE }),
  command(releaseFiles.procedures.undo, { example: SAMPLE_FILE }),
];
