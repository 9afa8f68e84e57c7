// The demo itself: builds, starts the peers, and prints how to log in. Its keeper ends whatever is left when it exits.
import { realpathSync } from "node:fs";
import { makeDirectory } from "../../packages/core/runtime/src/files.ts";
import { manualUrl } from "../../packages/core/schema/src/manual.ts";
import { secondsSince } from "../processes.ts";
import { tryReserve } from "../reservation.ts";
import { buildDemo } from "./build.ts";
import { type DemoClusters, startDemoClusters } from "./clusters.ts";
import { finishFirstStart, type StartedMesh, startMesh } from "./mesh.ts";
import type { DemoOptions } from "./options.ts";
import { DemoPeer } from "./peer.ts";
import { reservePorts } from "./ports.ts";

const options = JSON.parse(process.argv[2] ?? "") as DemoOptions;
const peers: DemoPeer[] = [];
let isStopping = false;

async function run(): Promise<void> {
  const { directory } = options;
  makeDirectory(directory, 0o700);
  if ((await tryReserve(`demo ${realpathSync(directory)}`)) === undefined)
    throw new Error(
      `--data-dir: another demo is running in ${directory}; stop it, or choose another directory`,
    );
  const clusters = await startDemoClusters(directory);
  await addPeers(clusters);
  await buildDemo();
  const [first, ...others] = peers as [DemoPeer, ...DemoPeer[]];
  const mesh = await startMesh({ ...options, first, others, clusters, warn });
  if (isStopping) return;
  if (mesh.standings.every((standing) => standing === "member")) finishFirstStart(directory);
  console.log(greeting(first, mesh, clusters));
  await clusters.prepare(clusters.firstVersion);
  await mesh.addCluster();
  await clusters.prepare(clusters.nextVersion);
}

async function addPeers(clusters: DemoClusters): Promise<void> {
  for (const [index, ports] of (await reservePorts(options.port, options.peers)).entries()) {
    const flags = [
      ...["--log-level", options.logLevel, "--log-format", "pretty"],
      ...clusters.flags,
      // No traffic leaves the machine, not even multicast; the peers are given the first one's address.
      "--no-mdns",
      ...peers.slice(0, 1).flatMap((first) => ["--join", first.address]),
    ];
    peers.push(new DemoPeer({ index, directory: options.directory, ports, flags, onExit }));
  }
}

function greeting(first: DemoPeer, { loginText, standings }: StartedMesh, clusters: DemoClusters): string {
  const rows = peers.map(
    ({ name, url }, index) =>
      `  ${name}  ${url}${standings[index] === "member" ? "" : `  ${standings[index]}`}`,
  );
  const elapsed = secondsSince(options.startedAtMs - performance.timeOrigin);
  return `Data:     ${options.directory} ("npm start -- --help" lists things to try there)
Clusters: ${clusters.description}
Manual:   ${manualUrl(first.url)}

A mesh of ${peers.length} ${peers.length === 1 ? "peer" : "peers"} is running after ${elapsed}. Ctrl-C stops it. Open any of these pages:
${rows.join("\n")}
${loginText}`;
}

/** Requests fail while the peers are stopping, which is not worth a message. */
function warn(message: string): void {
  if (!isStopping) console.error(message);
}

function onExit(peer: DemoPeer, reason: string): void {
  const isOver = !peers.some(({ isOff, isRunning }) => isRunning || (isOff && !isStopping));
  const hint = isOver ? "" : ` To start it again: echo on > ${peer.switchFile}`;
  if (!peer.isOff) warn(`${peer.name} has stopped (${reason}).${hint}`);
  if (isOver) process.exit(isStopping ? process.exitCode : 1);
}

function stop(): void {
  if (isStopping) return;
  if (!peers.some(({ isRunning }) => isRunning)) process.exit();
  warn("\nStopping the peers. Press Ctrl-C again to stop them immediately.");
  isStopping = true;
  for (const peer of peers) peer.stop();
}

process.on("SIGTERM", stop);
for (const stream of [process.stdout, process.stderr]) stream.on("error", stop);
await run().catch((error: unknown) => {
  if (isStopping) return;
  console.error(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
  stop();
});
