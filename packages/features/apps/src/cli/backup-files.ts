import { type CommandEntry, command } from "@pi-controller/cli-kit";
import { formatDiskBytes } from "@pi-controller/schema";
import { browseAppBackup, downloadAppFile, restoreAppFile } from "../contract/index.ts";
import { SLOW_CALL } from "./operation.ts";

export const backupFileCommands: readonly CommandEntry[] = [
  command(browseAppBackup, {
    ...SLOW_CALL,
    positional: ["path"],
    example: "wiki 4f2a9c1e project/data",
    rows: ({ items }) => items,
    columns: [
      { title: "Path", of: ({ path }) => path },
      { title: "Kind", of: ({ kind }) => kind },
      {
        title: "Size",
        isOptional: true,
        of: ({ bytes }) => (bytes === null ? null : formatDiskBytes(bytes)),
      },
      { title: "Modified", isOptional: true, of: ({ modifiedAt }) => modifiedAt },
    ],
    emptyText: "The folder is empty",
    note: ({ nextOffset }) => (nextOffset === null ? null : `To see more, add: --offset ${nextOffset}`),
  }),
  command(downloadAppFile, { example: "wiki 4f2a9c1e project/data/notes.txt > notes.txt" }),
  command(restoreAppFile, { ...SLOW_CALL, example: "wiki 4f2a9c1e project/data/notes.txt" }),
];
