// An adopted app has one more file. It marks the folder as live data, and lists the mounted files that are too large to send.
import type { AppFile } from "../contract/index.ts";
import { appFile, textOf } from "./content.ts";

export const IN_USE_FILE = ".pi-controller-app";

export function inUseFile(largeFiles: readonly string[]): AppFile {
  const lines = [
    "This folder has the data of a Pi-Controller app.",
    ...largeFiles.map((path) => `./${path}`),
  ];
  return appFile(IN_USE_FILE, `${lines.join("\n")}\n`);
}

/** The mounted files that reach another node with the app's data, and not with its files. */
export function largeFilesIn(files: readonly AppFile[]): string[] {
  const file = files.find(({ path }) => path === IN_USE_FILE);
  return (file && textOf(file).match(/(?<=^\.\/).+/gm)) ?? [];
}
