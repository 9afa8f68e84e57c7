// The root helper's operations on a run's unit and directories.
import { randomInt } from "node:crypto";
import { listFolder, type RootAccess, runChecked, STOP_WITHIN_MS } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import type { RunSpec } from "../runner/run-spec.ts";
import { allowsRoot, hasPodman } from "./capabilities.ts";
import {
  LIVE_DIRECTORY,
  NAME_PREFIX,
  PEER_GROUP,
  PINS_DIRECTORY,
  placesOf,
  type RunPlaces,
  SETTINGS_FILE,
  SLICE,
  STATE_DIRECTORY,
  supervisorCommand,
} from "./places.ts";
import { CONTAINER_INIT, PODMAN } from "./podman.ts";
import { planUnit } from "./unit.ts";

/**
 * A range that systemd leaves unused (https://systemd.io/UIDS-GIDS). It has 268 million ids, so a random one is as good as unique.
 * `DynamicUser=` would also give each run its own id, but comes with a `/tmp` on the card that has no size limit.
 */
const USER_IDS = [1_879_048_192, 2_147_352_576] as const;
/** An exit code of `systemctl stop`. */
const UNIT_NOT_LOADED = 5;

/** @throws MeshError PERMISSION_DENIED for root, FAILED_PRECONDITION for a container, unless the machine allows them */
export async function startRun(access: RootAccess, spec: RunSpec): Promise<void> {
  const places = placesOf(spec.id);
  const { live, state } = places;
  for (const path of [live, `${state}/started`, `${state}/exit`]) {
    if (await access.exists(path)) return;
  }
  try {
    await requireSupport(access, spec);
    const { args, files } = planUnit(spec, {
      userId: randomInt(...USER_IDS),
      passwd: (await access.read("/etc/passwd")) ?? "",
      group: (await access.read("/etc/group")) ?? "",
      hasContainerInit: await access.exists(CONTAINER_INIT),
    });
    for (const { mode, path, text } of files) await access.write(path, text, mode);
    await runChecked(access, "systemd-run", args, { timeoutMs: STOP_WITHIN_MS });
  } catch (error) {
    await stopUnit(access, places);
    // A run that has got as far as its supervisor has a result, which must not be forgotten.
    if (await access.exists(`${state}/started`)) return;
    await access.remove(live);
    await access.remove(state);
    throw error;
  }
}

async function requireSupport(access: RootAccess, { asRoot, program }: RunSpec): Promise<void> {
  if (asRoot && !(await allowsRoot(access))) {
    throw new MeshError(
      "PERMISSION_DENIED",
      `This node does not run jobs as root. To allow that, put "allow-root: true" in ${SETTINGS_FILE} there, and make the file writable only by root`,
    );
  }
  if (program.kind === "image" && !(await hasPodman(access))) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      "This node cannot run containers. Install podman there: sudo apt install podman crun catatonit",
    );
  }
}

/** Stops whatever is left of a run whose supervisor is gone, and records its result. */
export async function settleRun(access: RootAccess, id: string): Promise<void> {
  const places = placesOf(id);
  const exit = `${places.state}/exit`;
  const result = await stopUnit(access, places);
  if (await access.exists(exit)) return;
  await removeContainers(access, `^${places.container}$`);
  await access.run("env", [`SERVICE_RESULT=${result}`, ...supervisorCommand("recover", places)]);
  // After a power cut, there is nothing to recover.
  if (!(await access.exists(exit))) await access.write(exit, "lost -\n", 0o644);
}

export async function removeRun(access: RootAccess, id: string): Promise<void> {
  const places = placesOf(id);
  await stopUnit(access, places);
  for (const path of [places.live, places.state, places.pins]) await access.remove(path);
}

export async function removeAllRuns(access: RootAccess): Promise<void> {
  await runChecked(access, "systemctl", ["stop", SLICE], { timeoutMs: STOP_WITHIN_MS });
  await removeContainers(access, `^${NAME_PREFIX}`);
  await access.remove(LIVE_DIRECTORY);
  for (const name of await listFolder(access, PINS_DIRECTORY))
    await access.remove(`${PINS_DIRECTORY}/${name}`);
  await access.remove(STATE_DIRECTORY);
}

/** @returns the directory in which the peer may create the run's sockets */
export async function createPinsDirectory(access: RootAccess, id: string): Promise<string> {
  const { pins, pinSockets } = placesOf(id);
  await runChecked(access, "install", ["--directory", `--group=${PEER_GROUP}`, "--mode=0750", pins]);
  await runChecked(access, "install", ["--directory", `--group=${PEER_GROUP}`, "--mode=0775", pinSockets]);
  return pinSockets;
}

/**
 * Removes containers that a power cut has left on the card, along with their secrets. A unit removes its own when it stops.
 *
 * @param names a regular expression
 */
async function removeContainers(access: RootAccess, names: string): Promise<void> {
  if (!(await hasPodman(access))) return;
  // In a unit, because the helper's sandbox is too tight for podman. If it fails, the run must still get its result.
  const unit = ["--quiet", "--collect", "--service-type=oneshot", "--property=TimeoutStartSec=20"];
  const remove = [PODMAN, "rm", "--force", "--time=0", `--filter=name=${names}`];
  await access.run("systemd-run", [...unit, "--", ...remove], { timeoutMs: STOP_WITHIN_MS });
}

/** Stops a unit, and has systemd forget it. @returns how it had ended, such as `watchdog` */
async function stopUnit(access: RootAccess, { unit, unitFile }: RunPlaces): Promise<string> {
  if (!(await access.exists(unitFile))) return "";
  const { exitCode, stderr } = await access.run("systemctl", ["stop", unit], { timeoutMs: STOP_WITHIN_MS });
  if (exitCode === UNIT_NOT_LOADED) return "";
  if (exitCode !== 0) throw new MeshError("INTERNAL", `Could not stop ${unit}: ${stderr.trim()}`);
  const result = await runChecked(access, "systemctl", ["show", "--value", "--property=Result", unit]);
  await access.run("systemctl", ["reset-failed", unit]);
  return result.trim();
}
