// Memory and start-up of the bundled peer, beside Node-RED: `npm run bench -- footprint`.
//
// Each measured program runs from a copy of Node of its own: processes that share one binary on one machine
// would share its pages too, and a Pi runs one peer. CPU times are shown beside the times that passed, as they
// say more on a machine that is busy with other things.
import { type ChildProcess, spawn } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { run } from "../../scripts/processes.ts";
import { capabilities } from "../capabilities.ts";
import { allAlive, answers, type BundledPeer, BundledPeers, stop } from "../support/bundled-peers.ts";
import { freePort } from "../support/free-ports.ts";
import { median } from "../support/statistics.ts";
import { cpuMs, type Memory, memoryOf } from "./footprint/usage.ts";
import { runIsolated } from "./house/isolation.ts";

const NODE_RED = "node-red@5.0.7";
const MESH_SIZE = 5;
/** Readings at the end of the idle time; the median counts. */
const SAMPLES = 9;
const SAMPLE_INTERVAL_MS = 1_000;

const { values: flags } = parseArgs({
  options: { "idle-seconds": { type: "string", default: "60" }, starts: { type: "string", default: "11" } },
});
const idleSeconds = Number(flags["idle-seconds"]);
const starts = Number(flags.starts);
const scratch = mkdtempSync(join(tmpdir(), "pi-controller-footprint-"));
const peers = new BundledPeers(scratch);
const children: ChildProcess[] = [];

type Started = Pick<BundledPeer, "child" | "servingMs">;

async function installNodeRed(): Promise<string> {
  const cache = process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache");
  const directory = join(cache, "pi-controller", NODE_RED);
  const program = join(directory, "node_modules", "node-red", "red.js");
  if (!existsSync(program)) {
    mkdirSync(directory, { recursive: true });
    const code = await run([
      "npm",
      "install",
      "--prefix",
      directory,
      "--no-audit",
      "--no-fund",
      "--silent",
      NODE_RED,
    ]);
    if (code !== 0) throw new Error(`${NODE_RED} could not be installed`);
  }
  return program;
}

function ownNode(name: string): string {
  const path = join(scratch, `node-${name}`);
  copyFileSync(process.execPath, path);
  return path;
}

/** Starts Node-RED with its default settings and no flows, and waits until it serves its editor. */
async function startNodeRed(node: string, program: string): Promise<Started> {
  const port = await freePort();
  const settings = ["--userDir", join(scratch, "node-red"), "--port", String(port), "-D", "uiHost=127.0.0.1"];
  const startedMs = performance.now();
  const child = spawn(node, [program, ...settings], { stdio: "ignore" });
  children.push(child);
  await answers(`http://127.0.0.1:${port}/`, 60_000);
  return { child, servingMs: performance.now() - startedMs };
}

/** The memory is the median of the last readings. */
interface Idle extends Memory {
  readonly cpuSeconds: number;
}

/** Watches programs that do nothing, all over the same time. */
async function watchIdle(programs: readonly ChildProcess[], seconds: number): Promise<Idle[]> {
  const before = programs.map(cpuMs);
  const memory = programs.map((): Memory[] => []);
  await wait(Math.max(seconds * 1000 - SAMPLES * SAMPLE_INTERVAL_MS, 0));
  for (let sample = 0; sample < SAMPLES; sample++) {
    await wait(SAMPLE_INTERVAL_MS);
    for (const [index, program] of programs.entries()) memory[index]?.push(memoryOf(program));
  }
  return programs.map((program, index) => ({
    pssMb: medianOf(memory[index] ?? [], "pssMb"),
    anonMb: medianOf(memory[index] ?? [], "anonMb"),
    fileMb: medianOf(memory[index] ?? [], "fileMb"),
    cpuSeconds: (cpuMs(program) - (before[index] ?? 0)) / 1000,
  }));
}

function wait(durationMs: number): Promise<void> {
  return new Promise((wake) => setTimeout(wake, durationMs));
}

interface StartTimes {
  readonly servingMs: number;
  /** User plus system CPU time until the program was serving. */
  readonly cpuMs: number;
}

async function timeStart(start: () => Promise<Started>): Promise<StartTimes> {
  const { child, servingMs } = await start();
  const times = { servingMs, cpuMs: cpuMs(child) };
  await stop(child);
  return times;
}

/** Starts a member and the rival in turns. Each has run once before, so its files and caches exist. */
async function spawnTimes(
  node: string,
  startRival: () => Promise<Started>,
): Promise<{ readonly ours: StartTimes[]; readonly theirs: StartTimes[] }> {
  const place = await peers.place("spawn");
  await peers.makeMesh([place]);
  const startPeer = () => peers.start(place, { launchedNode: node });
  await timeStart(startPeer);
  await timeStart(startRival);
  const ours: StartTimes[] = [];
  const theirs: StartTimes[] = [];
  for (let index = 0; index < starts; index++) {
    ours.push(await timeStart(startPeer));
    theirs.push(await timeStart(startRival));
  }
  return { ours, theirs };
}

function medianOf<Key extends string>(readings: readonly Record<Key, number>[], key: Key): number {
  return median(readings.map((each) => each[key]));
}

/** From the spawn of the first of three members, all at once as after a power cut, until all see each other. */
async function timeToMesh(node: string): Promise<number> {
  const places = await Promise.all(["mesh-0", "mesh-1", "mesh-2"].map((name) => peers.place(name)));
  const access = await peers.makeMesh(places);
  const startedMs = performance.now();
  const started = await Promise.all(places.map((place) => peers.start(place, { launchedNode: node })));
  await allAlive(started, access);
  const elapsedMs = performance.now() - startedMs;
  await Promise.all(started.map(({ child }) => stop(child)));
  return elapsedMs;
}

/** The figures of a peer that runs a house, beside Home Assistant; none if that cannot run here. */
function houseFigures(): Record<string, string> {
  if ((capabilities.homeAssistant.missing ?? capabilities.webhook.missing) !== undefined) return {};
  const program = join(import.meta.dirname, "footprint", "house.ts");
  const { status, stdout } = runIsolated([program, String(idleSeconds)], ["ignore", "pipe", "inherit"]);
  if (status !== 0) throw new Error("The house could not be measured");
  const { homeAssistant, peer } = JSON.parse(stdout) as Record<"homeAssistant" | "peer", Memory>;
  return {
    house_ratio: (peer.pssMb / homeAssistant.pssMb).toFixed(3),
    house_mb: peer.pssMb.toFixed(1),
    house_anon_mb: peer.anonMb.toFixed(1),
    home_assistant_mb: homeAssistant.pssMb.toFixed(1),
    home_assistant_anon_mb: homeAssistant.anonMb.toFixed(1),
  };
}

function describe({ anonMb, cpuSeconds, fileMb, pssMb }: Idle): string {
  const parts = `${anonMb.toFixed(1)} anonymous, ${fileMb.toFixed(1)} of files`;
  return `${pssMb.toFixed(1)} MB PSS (${parts}), ${cpuSeconds.toFixed(2)} s of CPU in ${idleSeconds} s`;
}

try {
  const house = houseFigures();
  const nodeRed = await installNodeRed();
  const peerNode = ownNode("peer");
  const rivalNode = ownNode("node-red");
  const startRival = () => startNodeRed(rivalNode, nodeRed);
  const spawned = await spawnTimes(peerNode, startRival);
  const mesh3Ms = await timeToMesh(peerNode);

  const places = await Promise.all(
    Array.from({ length: MESH_SIZE }, (_, index) => peers.place(`pi-${index}`)),
  );
  const access = await peers.makeMesh(places);
  const [place, ...otherPlaces] = places;
  if (place === undefined) throw new Error("A mesh has a first peer");
  const measured = await peers.start(place, { launchedNode: peerNode });
  const others: BundledPeer[] = [];
  for (const other of otherPlaces) others.push(await peers.start(other));
  await allAlive([measured, ...others], access);
  const rival = await startRival();
  console.log(`Idle for ${idleSeconds} s ...`);
  const [ours, theirs] = await watchIdle([measured.child, rival.child], idleSeconds);
  if (ours === undefined || theirs === undefined) throw new Error("nothing was measured");

  console.log(`Peer in a mesh of ${MESH_SIZE}: ${describe(ours)}; ${NODE_RED}: ${describe(theirs)}`);
  for (const [name, times] of [
    ["peer", spawned.ours],
    [NODE_RED, spawned.theirs],
  ] as const) {
    console.log(
      `Spawn to serving, ${name}: ${times.map(({ servingMs }) => servingMs.toFixed(0)).join(" ")} ms`,
    );
  }
  const figures = {
    pss_ratio: (ours.pssMb / theirs.pssMb).toFixed(3),
    spawn_ratio: (medianOf(spawned.ours, "servingMs") / medianOf(spawned.theirs, "servingMs")).toFixed(3),
    spawn_p50_ms: medianOf(spawned.ours, "servingMs").toFixed(0),
    node_red_spawn_p50_ms: medianOf(spawned.theirs, "servingMs").toFixed(0),
    mesh3_ms: mesh3Ms.toFixed(0),
    pss_mb: ours.pssMb.toFixed(1),
    node_red_pss_mb: theirs.pssMb.toFixed(1),
    anon_mb: ours.anonMb.toFixed(1),
    node_red_anon_mb: theirs.anonMb.toFixed(1),
    file_mb: ours.fileMb.toFixed(1),
    node_red_file_mb: theirs.fileMb.toFixed(1),
    spawn_cpu_p50_ms: medianOf(spawned.ours, "cpuMs").toFixed(0),
    node_red_spawn_cpu_p50_ms: medianOf(spawned.theirs, "cpuMs").toFixed(0),
    idle_cpu_s: ours.cpuSeconds.toFixed(2),
    node_red_idle_cpu_s: theirs.cpuSeconds.toFixed(2),
    ...house,
  };
  console.log(
    `footprint ${Object.entries(figures)
      .map((figure) => figure.join("="))
      .join(" ")}`,
  );
} finally {
  peers.kill();
  for (const child of children) child.kill("SIGKILL");
  rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
}
