import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { startK3sMirror } from "../../k3s/mirror.ts";
import { type RecordedData, recordedPath } from "../releases.ts";
import { Player, type Request } from "../session.ts";
import { serveK3s, startPeers } from "../start-peers.ts";
import { openDataDirectory, startForRestore, withDrive } from "../stored-data.ts";
import { type RecorderContext, scriptOf } from "./recorder.ts";
import { recordSteps } from "./steps.ts";

/** K3s is megabytes large and tied to the directory's path. A simulated machine recreates `run` and `usr`. */
const LEFT_OUT = [
  "run",
  "usr",
  "etc/environment",
  "etc/cdi",
  "*/rancher",
  "*/k3s.service",
  "*-kubelet.*",
].map((path) => `simulated-machine/${path}`);
/** Only the K3s program is larger. */
const MAX_FILE_BYTES = 1_000_000;

/** Also writes `data.tar.gz` and `drive/`. */
export async function recordData(context: RecorderContext): Promise<RecordedData> {
  const { cleanup, commit, program } = context;
  const { made, found, restored } = scriptOf(commit, "data.json");
  const names = await fillDataDirectory(context, made);
  const at = new Date().toISOString();
  const record = async (steps: readonly Request[], start: typeof openDataDirectory) => {
    const stored = { commit, at, names, program };
    return recordSteps(steps, [await start(cleanup, stored), await start(cleanup, stored)]);
  };
  return {
    at,
    names,
    made,
    found: await record(found, openDataDirectory),
    ...(restored && { restored: await record(restored, startForRestore) }),
  };
}

/** @returns the names that the steps have kept */
async function fillDataDirectory(
  { cleanup, commit, program, tree }: RecorderContext,
  steps: readonly Request[],
): Promise<RecordedData["names"]> {
  const drive = recordedPath(commit, "drive");
  rmSync(drive, { recursive: true, force: true });
  mkdirSync(drive);
  const own = (await import(join(tree, "test/k3s/mirror.ts"))) as { startK3sMirror: typeof startK3sMirror };
  const flags = await serveK3s(cleanup, own.startK3sMirror);
  const started = await startPeers(cleanup, [{ program, flags, wrapper: withDrive(drive) }]);
  started.names.set("package", buildEmptyPackage(cleanup.temporaryDirectory()));
  const given = new Set(started.names.keys());
  const player = new Player(cleanup, started);
  for (const step of steps) {
    const answer = (await player.play(step)) as Request["answer"];
    if (answer.status !== step.answer.status) throw new Error(`${step.ask}: ${JSON.stringify(answer)}`);
  }
  for (const peer of started.peers) {
    await peer.kill("SIGTERM");
    archive(peer.dataDirectory, recordedPath(commit, "data.tar.gz"));
  }
  return Object.fromEntries([...player.names].filter(([name]) => !given.has(name)));
}

function archive(directory: string, file: string): void {
  const stored = globSync("files/*", { cwd: directory });
  const large = stored.filter((path) => statSync(join(directory, path)).size > MAX_FILE_BYTES);
  const excluded = [...LEFT_OUT, ...large.map((path) => `${path}*`)].map((pattern) => `--exclude=${pattern}`);
  execFileSync("tar", ["--create", "--gzip", "--file", file, "--directory", directory, ...excluded, "."]);
}

/** @returns the path of a Debian package of Pi-Controller 0.2.0 that installs nothing */
function buildEmptyPackage(directory: string): string {
  const control = [
    "Package: pi-controller",
    "Version: 0.2.0",
    "Architecture: arm64",
    "Maintainer: nobody",
    "Description: empty",
  ];
  mkdirSync(join(directory, "root/DEBIAN"), { recursive: true });
  writeFileSync(join(directory, "root/DEBIAN/control"), `${control.join("\n")}\n`);
  execFileSync("dpkg-deb", ["-Zgzip", "--build", "root", "empty.deb"], { cwd: directory });
  return join(directory, "empty.deb");
}
