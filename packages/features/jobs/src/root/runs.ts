// The root helper's operations on a run's unit and directories.
import { listFolder, type RootAccess, runChecked, STOP_WITHIN_MS } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import type { RunSpec } from "../runner/run-spec.ts";
import { allowsRoot, hasPodman } from "./capabilities.ts";
import { removeContainers } from "./containers.ts";
import {
  LIVE_DIRECTORY,
  NAME_PREFIX,
  PEER_GROUP,
  PINS_DIRECTORY,
  placesOf,
  SETTINGS_FILE,
  SLICE,
  STATE_DIRECTORY,
  supervisorCommand,
} from "./places.ts";
import { startInSpare } from "./spare.ts";
import { stopUnit } from "./stop-unit.ts";
import { planUnit } from "./unit.ts";
import { gatherFacts } from "./unit-facts.ts";

/** @throws MeshError PERMISSION_DENIED for root, FAILED_PRECONDITION for a container, unless the machine allows them; as `gatherFacts` */
export async function startRun(access: RootAccess, spec: RunSpec): Promise<void> {
  const places = placesOf(spec.id);
  const { live, state } = places;
  const traces = [live, `${state}/started`, `${state}/exit`];
  if ((await Promise.all(traces.map((path) => access.exists(path)))).includes(true)) return;
  try {
    await requireSupport(access, spec);
    const facts = await gatherFacts(access, spec);
    if (startInSpare(spec, facts)) return;
    const { args, files } = planUnit(spec, facts);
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
      { manual: "reference/job-sandbox#root" },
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
  if (await access.exists(exit)) return;
  // After a power cut there is nothing to recover, but the card still has a root job's working directory and half-copied files.
  await access.run("rm", ["-rf", "--one-file-system", `${places.state}/work`, `${places.state}/unfinished`]);
  await access.write(exit, "lost -\n", 0o644);
}

export async function removeRun(access: RootAccess, id: string): Promise<void> {
  const places = placesOf(id);
  await stopUnit(access, places);
  if (await access.exists(`${places.state}/container`))
    await removeContainers(access, `^${places.container}$`);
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
