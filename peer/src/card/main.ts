// Runs as root before the peer starts (pi-controller-card.service), and ends.
import { readdir, readFile } from "node:fs/promises";
import { localAccess } from "@pi-controller/hosts";
import { ifThere } from "@pi-controller/runtime";
import { takeCard } from "./take-card.ts";

await takeCard({
  access: localAccess(),
  readBytes: (path) => ifThere(readFile(path)),
  listFiles: async (directory) => {
    const entries = (await ifThere(readdir(directory, { withFileTypes: true }))) ?? [];
    return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
  },
  log: (line) => process.stderr.write(`${line}\n`),
});
