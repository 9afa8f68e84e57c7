import { spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { Cgroup } from "../../support/cgroup.ts";
import type { Cleanup } from "../../support/peer-process.ts";
import { waitFor } from "../../support/wait.ts";
import { guardOf, startRig } from "./rig.ts";

const LIMITS = { cores: 0.25, memoryBytes: 512 * 1_024 ** 2 };
/** One of these is requested each second, so that the peer has work too. */
const PATHS = ["devices", "nodes", "events", "devices/heater/history", "openapi.json"];

/**
 * Keeps a heater on while the peer, its guard and a busy loop share a quarter of a core.
 *
 * @returns how often the heater went off
 * @throws Error if the peer has no guard, because nothing could trip then
 */
export async function countFalseTrips(cleanup: Cleanup, bundle: string, minutes: number): Promise<number> {
  const group = new Cgroup(`pi-controller-guard-${process.pid}`);
  cleanup.add(() =>
    waitFor("the control group is removed", () => {
      group.remove();
      return true;
    }),
  );
  group.create(LIMITS);
  const { heater, peer } = await startRig(cleanup, bundle, group.wrapper);
  await heater.switchOn();
  if (guardOf(peer) === undefined) throw new Error("The peer has started no guard");
  const hog = spawn("setpriv", ["--pdeathsig", "KILL", ...group.wrapper, "sh", "-c", "while :; do :; done"], {
    stdio: "ignore",
  });
  cleanup.add(() => hog.kill("SIGKILL"));

  const endMs = performance.now() + minutes * 60_000;
  for (let count = 0; performance.now() < endMs; count++) {
    await Promise.all([peer.request(`/api/v2/${PATHS[count % PATHS.length]}`), sleep(1_000)]);
    // A trip ends the command.
    if (heater.edges.at(-1)?.isHigh === false) await heater.switchOn();
  }
  const stallsMs = [...peer.log.matchAll(/"stallMs":(\d+)/g)].map(([, ms]) => Number(ms));
  console.log(
    `Throttled in ${group.throttledPeriods()} periods; longest logged stall ${Math.max(0, ...stallsMs)} ms`,
  );
  return heater.edges.filter(({ isHigh }) => !isHigh).length;
}
