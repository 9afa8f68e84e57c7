import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ApiShape } from "./api-shape.ts";
import { recordedFolder } from "./archive.ts";
import type { McpTools } from "./mcp.ts";
import type { RecordedCommand } from "./pictl.ts";
import type { RecordedSdk } from "./sdk.ts";
import type { Part, Request } from "./session.ts";
import type { Written } from "./settings.ts";

export interface Release {
  /** Abbreviated commit hash, and the name of its archive in `released/`. */
  readonly commit: string;
}

/** Version 0.4.0: the release whose interfaces are recorded, and the only one that tests build. */
export const latestRelease: Release = { commit: "f53a3ba5f" };

/** Every release whose stored data must open, oldest first. */
export const releases: readonly Release[] = [
  { commit: "5d809ce" },
  { commit: "e8588053" },
  { commit: "ca314f6b" },
  { commit: "746ced91" },
  { commit: "a1a2368cb" },
  latestRelease,
];

export interface RecordedData {
  /** When the peer that wrote the directory was stopped. */
  readonly at: string;
  /** Ids, tokens and other values that the steps refer to. */
  readonly names: Readonly<Record<string, string>>;
  /** The requests that filled the directory. */
  readonly made: readonly Request[];
  /** The release's answers after a start on the directory, two years later. */
  readonly found: readonly Request[];
  /** Its answers an hour later, about records that expire, such as history and the runs of jobs. */
  readonly recent?: readonly Request[];
  /** Restoring the backup in `drive/` on a new node, and the release's answers afterwards. */
  readonly restored?: readonly Request[];
}
export interface RecordedSettings {
  readonly settings: readonly (Written & { readonly prints: unknown })[];
  /** The npm scripts, with the flags and arguments that each accepts. */
  readonly scripts: Readonly<Record<string, readonly string[]>>;
}

/** The content of each recorded file. */
export interface Recordings {
  readonly "api.json": ApiShape;
  readonly "client.json": unknown;
  readonly "data.json": RecordedData;
  readonly "manual.json": readonly string[];
  readonly "mcp.json": McpTools;
  readonly "pictl.json": readonly RecordedCommand[];
  readonly "sdk.json": RecordedSdk;
  readonly "session.json": readonly Part[];
  readonly "settings.json": RecordedSettings;
}

/** The path of a release's recorded file, or of its folder. */
export function recordedPath(commit: string, file = ""): string {
  return join(recordedFolder(commit), file);
}

/** Reads one kind of recording from every release that has it, oldest first. */
export function recordings<File extends keyof Recordings>(
  file: File,
): { readonly commit: string; readonly recorded: Recordings[File] }[] {
  return releases
    .filter(({ commit }) => existsSync(recordedPath(commit, file)))
    .map(({ commit }) => ({
      commit,
      recorded: JSON.parse(readFileSync(recordedPath(commit, file), "utf8")) as Recordings[File],
    }));
}
