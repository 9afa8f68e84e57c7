import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { localAccess } from "@pi-controller/hosts";
import { onTestFinished } from "vitest";
import type { AppData } from "../root/app-data.ts";

export interface FolderData extends AppData {
  /** What was done to the app's containers. */
  readonly calls: string[];
  /** @param path starts with a part's name, such as `volumes/db/file` */
  pathOf(path: string): string;
  write(path: string, content: string | Uint8Array): void;
  read(path: string): string;
}

/** A folder that is removed when the test ends. */
export function temporaryFolder(parent = tmpdir()): string {
  const folder = mkdtempSync(join(parent, "app-data-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** An app's data in plain folders, without Docker. @param volumes the folder that stands for Docker's */
export function folderData(
  files: Readonly<Record<string, string>> = {},
  volumes = temporaryFolder(),
): FolderData {
  const folder = temporaryFolder();
  const access = localAccess();
  const calls: string[] = [];
  const pathOf = (path: string): string => {
    const [, volume, rest = ""] = /^volumes\/([^/]+)(.*)$/s.exec(path) ?? [];
    return volume === undefined ? join(folder, path) : join(volumes, volume, "_data", rest);
  };
  const data: FolderData = {
    access: {
      ...access,
      // Flushing the whole disk would make tests slow.
      run: (program, args, options) => access.run(program === "sync" ? "true" : program, args, options),
    },
    folder,
    kept: join(folder, "kept"),
    calls,
    pathOf,
    write(path, content) {
      mkdirSync(dirname(pathOf(path)), { recursive: true });
      writeFileSync(pathOf(path), content);
    },
    read: (path) => readFileSync(pathOf(path), "utf8"),
    parts: async () =>
      ["project", ...readdirSync(volumes).map((name) => `volumes/${name}`)].map((name) => ({
        name,
        path: pathOf(name),
      })),
    async claim(name) {
      mkdirSync(pathOf(name), { recursive: true });
      return pathOf(name);
    },
    isRunning: async () => calls.at(-1) !== "stop",
    stop: async () => void calls.push("stop"),
    resume: async () => void calls.push("resume"),
  };
  for (const [path, content] of Object.entries({ "project/compose.yaml": "services: {}", ...files }))
    data.write(path, content);
  return data;
}
