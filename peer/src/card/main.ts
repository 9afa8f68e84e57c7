// Applies the card's settings as root, before the peer starts (pi-controller-card.service).
import { readdir, readFile } from "node:fs/promises";
import { localAccess } from "@pi-controller/hosts";
import { ifThere } from "@pi-controller/runtime";
import { applyCard } from "./apply-card.ts";

await applyCard({
  access: localAccess(),
  readBytes: (path) => ifThere(readFile(path)),
  listFiles: async (directory) => {
    const entries = (await ifThere(readdir(directory, { withFileTypes: true }))) ?? [];
    return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
  },
  log: (line) => process.stderr.write(`${line}\n`),
});
