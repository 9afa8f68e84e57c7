import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ApiShape } from "./api-shape.ts";
import { recordedFolder } from "./archive.ts";
import type { ProtoShape } from "./grpc.ts";
import type { McpTools } from "./mcp.ts";
import type { RecordedCommand } from "./pictl.ts";
import type { RecordedSdk } from "./sdk.ts";
import type { Part, Request, Switching } from "./session.ts";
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

export type DataStep = Request | Switching;

export interface RecordedData {
  /** When the last peer was stopped. */
  readonly at: string;
  /** Ids, tokens and other values that the steps refer to. */
  readonly names: Readonly<Record<string, string>>;
  /** The steps that filled the directories. They are in the terms of that release's API. */
  readonly made: readonly DataStep[];
  /** The release's answers after a start on the directory, two years later. */
  readonly found: readonly DataStep[];
  /** Its answers an hour later, about records that expire, such as history and the runs of jobs. */
  readonly recent?: readonly DataStep[];
  /** Restoring the backup in `drive/` on a new node, and the release's answers afterwards. */
  readonly restored?: readonly DataStep[];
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
  readonly "grpc.json": ProtoShape;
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

/** Reads one of a release's recordings. Older releases have only `data.json`. */
export function recording<File extends keyof Recordings>(
  file: File,
  { commit }: Release = latestRelease,
): Recordings[File] {
  return JSON.parse(readFileSync(recordedPath(commit, file), "utf8")) as Recordings[File];
}
