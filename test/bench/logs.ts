// The CPU time that forwarding 1,000 lines a second takes, from a real journald to rsyslog by TLS. Needs root.
// This process is the forwarder.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connectSyslog, Forwarder, journalctl } from "@pi-controller/logs/forwarding";
import { silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { startJournald } from "../support/journald.ts";
import { Cleanup } from "../support/peer-process.ts";
import { Rsyslog } from "../support/rsyslog.ts";
import { waitFor } from "../support/wait.ts";

const LINES_PER_SECOND = 1_000;
const WARM_UP_SECONDS = 5;
const SECONDS = 20;
const TEXT = "GET /api/v2/sensors/kitchen/temperature 200 1.4ms from 192.0.2.10, cache miss, 512 bytes sent";
/** A program that logs at a steady rate, in a process of its own so that its time is not counted. */
const WRITER = `
  const startMs = performance.now();
  let written = 0;
  const timer = setInterval(() => {
    const seconds = Math.min((performance.now() - startMs) / 1000, ${WARM_UP_SECONDS + SECONDS});
    while (written < seconds * ${LINES_PER_SECOND}) console.log(written++, "${TEXT}");
    if (seconds === ${WARM_UP_SECONDS + SECONDS}) clearInterval(timer);
  }, 10);`;

const cleanup = new Cleanup();
try {
  const [journald, rsyslog] = await Promise.all([startJournald(cleanup), Rsyslog.start(cleanup)]);
  const forwarder = new Forwarder(
    {
      clock: systemClock(),
      random: systemRandom(),
      logger: silentLogger,
      journal: journalctl(journald.directory),
      connect: connectSyslog,
      hostName: () => "bench",
    },
    { host: "127.0.0.1", port: rsyslog.ports.tls, transport: "tls", ca: rsyslog.ca },
    undefined,
  );
  await forwarder.start();
  cleanup.add(() => forwarder.stop());
  await waitFor("it is connected", () => forwarder.status.state === "forwarding", { withinMs: 30_000 });

  const written = (WARM_UP_SECONDS + SECONDS) * LINES_PER_SECOND;
  const writer = spawn(process.execPath, ["--eval", WRITER], {
    stdio: ["ignore", await journald.openStream("bench"), "inherit"],
  });
  cleanup.add(() => writer.kill());
  await sleep(WARM_UP_SECONDS * 1_000);
  const [ownBefore, journalctlBeforeMs] = [process.cpuUsage(), journalctlCpuMs()];
  const startMs = performance.now();
  await once(writer, "exit");
  const elapsedMs = performance.now() - startMs;
  const { system, user } = process.cpuUsage(ownBefore);
  const percent = (cpuMs: number) => ((100 * cpuMs) / elapsedMs).toFixed(1);
  const [ownMs, journalctlMs] = [(user + system) / 1_000, journalctlCpuMs() - journalctlBeforeMs];

  await waitFor("all lines are confirmed", () => forwarder.status.sent >= written, { withinMs: 30_000 });
  const received = rsyslog.lines("tls").filter((line) => line.endsWith(TEXT)).length;
  console.log(
    `logs lines_per_s=${LINES_PER_SECOND} peer_pct=${percent(ownMs)} journalctl_pct=${percent(journalctlMs)} ` +
      `core_pct=${percent(ownMs + journalctlMs)} missing=${written - received}`,
  );
} finally {
  await cleanup.run();
}

/** The CPU time of the `journalctl` that this process runs. */
function journalctlCpuMs(): number {
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, "utf8").trim().split(" ");
  const stat = children
    .map((pid) => readFileSync(`/proc/${pid}/stat`, "utf8"))
    .find((text) => text.includes("(journalctl)"));
  if (stat === undefined) throw new Error("journalctl is not running");
  // utime and stime, in ticks of 10 ms.
  const [user, system] = stat.split(" ").slice(13, 15);
  return (Number(user) + Number(system)) * 10;
}
