import { readFile } from "node:fs/promises";
import { ifThere, writePrivateFile } from "@pi-controller/runtime";
import type { TextFile } from "./ports.ts";

export function textFile(path: string): TextFile {
  return { read: () => ifThere(readFile(path, "utf8")), write: (text) => writePrivateFile(path, text) };
}
