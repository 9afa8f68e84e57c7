import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { AppFile } from "../contract/index.ts";
import type { ComposeOutput } from "../plan/index.ts";

export const TEST_APP = "wiki";
export const TEST_FOLDER = `/var/lib/pi-controller-apps/${TEST_APP}/project`;
const RECORDINGS = join(import.meta.dirname, "compose-recordings.json");

/** Runs the real Compose on the files, and rewrites its paths to those of a node. It needs no Docker daemon. */
export function runCompose(
  program: string,
  composeFiles: readonly string[],
  files: readonly AppFile[],
): ComposeOutput {
  const root = realpathSync(mkdtempSync(join(tmpdir(), "compose-")));
  const cwd = root + TEST_FOLDER;
  try {
    for (const { path, content } of files) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), content, "base64");
    }
    const project = ["--project-name", TEST_APP, ...composeFiles.flatMap((file) => ["--file", file])];
    const { status, stdout, stderr, error } = spawnSync(program, [...project, "config", "--format", "json"], {
      cwd,
      env: { HOME: "/root", PWD: cwd },
      encoding: "utf8",
      maxBuffer: 64 * 1_024 ** 2,
    });
    if (error !== undefined) throw error;
    return {
      config: status === 0 ? JSON.stringify(JSON.parse(stdout.replaceAll(root, ""))) : null,
      messages: stderr.replaceAll(root, "").replaceAll(/^time="[^"]*"/gm, 'time=""'),
    };
  } finally {
    rmSync(root, { recursive: true });
  }
}

/**
 * What Compose says about `compose.yaml` and the files beside it, from a recording. With `COMPOSE=PROGRAM` in the environment it
 * runs that program instead, and with `RECORD=1` it also records the answer.
 */
export function recordedCompose(files: readonly AppFile[]): ComposeOutput {
  const recordings = JSON.parse(readFileSync(RECORDINGS, "utf8")) as Record<string, ComposeOutput>;
  const key = hash("sha256", JSON.stringify(files)).slice(0, 12);
  const { COMPOSE, RECORD } = process.env;
  const output = COMPOSE === undefined ? recordings[key] : runCompose(COMPOSE, ["compose.yaml"], files);
  if (output === undefined)
    throw new Error(
      "These files have no recording. Run the test with COMPOSE=/path/to/docker-compose RECORD=1",
    );
  if (RECORD !== undefined)
    writeFileSync(RECORDINGS, `${JSON.stringify({ ...recordings, [key]: output }, null, 2)}\n`);
  return output;
}
