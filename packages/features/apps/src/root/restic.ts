// restic's command line, from version 0.14 (Debian 12) on.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { totalmem } from "node:os";
import type { Readable } from "node:stream";
import { cleanText, NOT_FOUND_EXIT_CODE, type RootAccess } from "@pi-controller/hosts";
import { urlHost } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { PRUNING_USER } from "../transfer/transfers.ts";
import { LONG } from "./app-data.ts";
import type { RepositoryAccess } from "./inputs.ts";

/** `restic backup` has saved a snapshot, but could not read every file. */
export const INCOMPLETE = 3;
/** A keeper's answer when its storage is full. */
const FULL = /\b403 Forbidden\b/;
/** Interrupts restic when it retries that answer, which version 0.14 would do for minutes. It then removes its lock. */
const UNTIL_FULL = `exec "$@" 2> >(while IFS= read -r line || [ -n "$line" ]; do
  printf '%s\\n' "$line" >&2
  case $line in *retrying*"403 Forbidden"*) kill -INT $$ 2> /dev/null ;; esac
done)`;

/** Runs a command. @returns its standard output @throws MeshError with restic's own message; RESOURCE_EXHAUSTED if the keeper is full */
export type Restic = (
  args: readonly string[],
  options?: {
    readonly timeoutMs?: number;
    readonly tolerated?: number;
    /** Consumes the standard output instead, without a limit on its size or time. */
    readonly read?: (output: Readable) => Promise<void>;
  },
) => Promise<string>;

export interface ResticOptions {
  readonly repository: RepositoryAccess;
  /** A folder in RAM for the secrets, which every user could read on a command line. */
  readonly secrets: string;
  /** Undefined reads everything from the repository. */
  readonly cache?: string;
  /** Keeps temporary files in RAM, beside the secrets. */
  readonly isDiskFull?: boolean;
  readonly signal: AbortSignal;
}

/** Lends a function that runs restic on one repository. */
export async function withRestic<T>(
  access: RootAccess,
  { cache, isDiskFull, repository, secrets, signal }: ResticOptions,
  use: (restic: Restic) => Promise<T>,
): Promise<T> {
  const { address, certificate, password, port, token } = repository;
  const urlFor = (user: string): string => `rest:https://${user}:${token}@${urlHost(address)}:${port}/`;
  const files = { url: urlFor("app"), "pruning-url": urlFor(PRUNING_USER), password, certificate };
  const flags = [
    ...[`--password-file=${secrets}/password`, `--cacert=${secrets}/certificate`],
    ...(cache === undefined ? ["--no-cache"] : [`--cache-dir=${cache}`, "--cleanup-cache"]),
    // Both bound the memory that a small keeper needs.
    ...["--option=rest.connections=2", "--pack-size=8"],
    "--quiet",
  ];
  const restic: Restic = async (args, { read, timeoutMs = LONG.timeoutMs, tolerated = 0 } = {}) => {
    signal.throwIfAborted();
    const url = `--repository-file=${secrets}/${args[0] === "prune" ? "pruning-url" : "url"}`;
    const guard =
      args[0] === "backup" || args[0] === "prune" ? ["bash", "--norc", "-c", UNTIL_FULL, "bash"] : [];
    // A proxy for the internet cannot reach the keeper.
    const command = [
      "NO_PROXY=*",
      ...(isDiskFull ? [`TMPDIR=${secrets}`] : []),
      ...memorySettings(totalmem()),
      ...guard,
      "restic",
      url,
      ...flags,
      ...args,
    ];
    const { exitCode, stderr, stdout } = await (read === undefined
      ? access.run("env", command, { timeoutMs })
      : runStreaming(command, read));
    if (exitCode === 0 || exitCode === tolerated) return stdout;
    if (exitCode === NOT_FOUND_EXIT_CODE)
      throw new MeshError(
        "FAILED_PRECONDITION",
        "restic is not installed on this node. Run: sudo pi-controller allow-apps",
      );
    const message = cleanText(stderr.replaceAll(token, "***"))
      .trim()
      .split("\n")
      .slice(-3)
      .join(" ")
      .slice(-600);
    throw new MeshError(
      FULL.test(stderr) ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE",
      `restic ${args[0]} failed: ${message || `exit code ${exitCode}`}`,
    );
  };
  try {
    for (const [name, text] of Object.entries(files)) await access.write(`${secrets}/${name}`, text, 0o600);
    return await use(restic);
  } finally {
    await access.remove(secrets);
  }
}

async function runStreaming(
  command: readonly string[],
  read: (output: Readable) => Promise<void>,
): ReturnType<RootAccess["run"]> {
  const child = spawn("env", command, { env: { PATH: process.env.PATH }, stdio: ["ignore", "pipe", "pipe"] });
  let stderr = "";
  child.stderr.on("data", (chunk: Buffer) => {
    stderr = (stderr + chunk.toString()).slice(-4_096);
  });
  try {
    await Promise.all([once(child, "close"), read(child.stdout)]);
    return { exitCode: child.exitCode ?? 128, stdout: "", stderr };
  } finally {
    child.kill("SIGKILL");
  }
}

/**
 * The environment that fits restic into a small board. It has buffers for each thread: version 0.18 backs up 100 MB with about
 * 180 MB of memory on four threads, 100 MB on two, and 70 MB on one.
 */
export function memorySettings(totalBytes: number): readonly string[] {
  if (totalBytes < 0.75e9) return ["GOMAXPROCS=1", "GOGC=20", "RESTIC_READ_CONCURRENCY=1"];
  return totalBytes < 1.5e9 ? ["GOMAXPROCS=2", "GOGC=20"] : [];
}

/** Whether `restic restore` has `--sparse`, which came with version 0.15. */
export async function canRestoreHoles(restic: Restic): Promise<boolean> {
  return (await restic(["restore", "--help"])).includes("--sparse");
}

export interface Snapshot {
  readonly id: string;
  readonly time: string;
  readonly tags?: readonly string[];
  /** The id that it had before its tags were changed. */
  readonly original?: string;
}

/** Newest first. */
export async function listSnapshots(restic: Restic): Promise<readonly Snapshot[]> {
  const snapshots = JSON.parse(await restic(["snapshots", "--no-lock", "--json"])) as Snapshot[] | null;
  return (snapshots ?? []).toSorted((one, other) => Date.parse(other.time) - Date.parse(one.time));
}

/** The id in the output of `restic backup --json`. Older versions print only its start. */
export function savedSnapshot(output: string): string {
  const id = /"snapshot_id":"([0-9a-f]+)"/.exec(output)?.[1];
  if (id === undefined) throw new MeshError("INTERNAL", "restic did not report a snapshot");
  return id;
}
