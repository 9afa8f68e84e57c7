// What an idle peer writes to its card: `npm run bench -- wear`, as root. Compared with Prometheus and node_exporter, the
// usual way to monitor machines, if their Debian packages are installed.
//
// Each has its own file system for everything that an installation writes: data, log and compiled code. The daily figure is
// extrapolated from the measured minutes, after a minute to settle. Writes at start-up are reported separately.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { MINUTE_MS } from "@pi-controller/schema";
import { capabilities } from "../capabilities.ts";
import { allAlive, answers, BundledPeers, stop } from "../support/bundled-peers.ts";
import { freePorts } from "../support/free-ports.ts";
import { LoopDisk } from "./wear/loop-disk.ts";

const MINUTES_A_DAY = 24 * 60;
const MEGABYTE = 1e6;
const RIVAL = { server: "prometheus", exporter: "prometheus-node-exporter" } as const;

const { values: flags } = parseArgs({ options: { minutes: { type: "string", default: "15" } } });
const minutes = Number(flags.minutes);
if (!(minutes > 0)) throw new Error("--minutes must be a number above 0");

const scratch = mkdtempSync(join(tmpdir(), "pi-controller-wear-"));
const peers = new BundledPeers(join(scratch, "others"));
const disks: LoopDisk[] = [];
const rivals: ChildProcess[] = [];

function makeDisk(name: string): LoopDisk {
  const disk = new LoopDisk(join(scratch, name));
  disks.push(disk);
  return disk;
}

/** A member of a mesh of three. @returns it, with what its start has written */
async function startPeer(
  disk: LoopDisk,
): Promise<{ readonly child: ChildProcess; readonly startBytes: number }> {
  const place = await peers.place("pi-0", join(disk.path, "data"));
  const others = [await peers.place("pi-1"), await peers.place("pi-2")];
  const access = await peers.makeMesh([place, ...others]);
  const before = disk.syncedBytes();
  const log = openSync(join(disk.path, "log"), "a");
  const env = { CACHE_DIRECTORY: disk.path };
  const rest = await Promise.all(others.map((other) => peers.start(other)));
  const settle = async (): Promise<ChildProcess> => {
    const measured = await peers.start(place, { log, logLevel: "info", env });
    await allAlive([measured, ...rest], access);
    await wait(MINUTE_MS);
    return measured.child;
  };
  // A clean stop flushes the history, which allocates its file. That happens once, so it belongs to the first start.
  await stop(await settle());
  const child = await settle();
  closeSync(log);
  return { child, startBytes: disk.syncedBytes() - before };
}

/** With the settings of Debian's packages. */
async function startRival(disk: LoopDisk): Promise<void> {
  const [port, exporterPort] = await freePorts(2);
  const config = join(disk.path, "prometheus.yml");
  const job = (name: string, at: number | undefined) =>
    `  - job_name: ${name}\n    static_configs:\n      - targets: ["127.0.0.1:${at}"]\n`;
  writeFileSync(
    config,
    `global:\n  scrape_interval: 15s\nscrape_configs:\n${job("prometheus", port)}${job("node", exporterPort)}`,
  );
  const log = openSync(join(disk.path, "log"), "a");
  const start = (program: string, args: readonly string[]) =>
    rivals.push(spawn(program, args, { cwd: disk.path, stdio: ["ignore", log, log] }));
  start(RIVAL.exporter, [`--web.listen-address=127.0.0.1:${exporterPort}`]);
  start(RIVAL.server, [
    ...[`--config.file=${config}`, `--storage.tsdb.path=${join(disk.path, "data")}`],
    `--web.listen-address=127.0.0.1:${port}`,
  ]);
  closeSync(log);
  await answers(`http://127.0.0.1:${port}/-/ready`, MINUTE_MS);
}

function wait(durationMs: number): Promise<void> {
  return new Promise((wake) => setTimeout(wake, durationMs));
}

/** Bytes written to each disk while idle. */
async function watchIdle(watched: readonly LoopDisk[]): Promise<number[]> {
  const before = watched.map((disk) => disk.syncedBytes());
  for (let passed = 0; passed < minutes; passed++) {
    await wait(Math.min(1, minutes - passed) * MINUTE_MS);
    const kilobytes = watched.map((disk, index) => (disk.writtenBytes() - (before[index] ?? 0)) / 1_000);
    console.log(
      `after ${Math.min(passed + 1, minutes)} min: ${kilobytes.map((each) => each.toFixed(0)).join(" and ")} kB`,
    );
  }
  return watched.map((disk, index) => disk.syncedBytes() - (before[index] ?? 0));
}

try {
  mkdirSync(join(scratch, "others"));
  const hasRival = (capabilities.prometheus.missing ?? capabilities.nodeExporter.missing) === undefined;
  if (!hasRival) console.log(`Without a rival: apt install ${Object.values(RIVAL).join(" ")}`);
  const own = makeDisk("peer");
  if (hasRival) await startRival(makeDisk("rival"));
  const { child, startBytes } = await startPeer(own);
  const [ours = 0, theirs] = await watchIdle(disks);
  if (child.exitCode !== null) throw new Error("The peer has ended");
  const perDay = (bytes: number) => (bytes / MEGABYTE / minutes) * MINUTES_A_DAY;
  const figures = {
    mb_day: perDay(ours).toFixed(2),
    first_start_mb: (startBytes / MEGABYTE).toFixed(2),
    ...(theirs !== undefined && { prometheus_mb_day: perDay(theirs).toFixed(1) }),
  };
  console.log(
    `wear ${Object.entries(figures)
      .map((figure) => figure.join("="))
      .join(" ")}`,
  );
  await stop(child);
} finally {
  peers.kill();
  for (const rival of rivals) rival.kill("SIGKILL");
  // Until they have let go of their files.
  await wait(1_000);
  for (const disk of disks) disk.remove();
  rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
}
