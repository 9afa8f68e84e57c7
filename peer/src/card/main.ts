// Applies the card's settings as root, before the peer starts (pi-controller-card.service).
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { localAccess } from "@pi-controller/hosts";
import { ifThere, MAX_TYPED_FILE_BYTES, readUpTo } from "@pi-controller/runtime";
import { applyCard } from "./apply-card.ts";

await applyCard({
  access: localAccess(),
  // A larger file is cut off, and then refused like any other that is not valid.
  readBytes: (path) => ifThere(readUpTo(createReadStream(path), MAX_TYPED_FILE_BYTES)),
  listFiles: async (directory) => {
    const entries = (await ifThere(readdir(directory, { withFileTypes: true }))) ?? [];
    return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
  },
  log: (line) => process.stderr.write(`${line}\n`),
});
