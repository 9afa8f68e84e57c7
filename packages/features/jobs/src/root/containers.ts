// Removes the containers that runs have left on the card, along with their secrets. A unit removes its own when it stops, but
// not after a power cut.
import { type ProgramResult, type RootAccess, STOP_WITHIN_MS } from "@pi-controller/hosts";
import { hasPodman } from "./capabilities.ts";
import { NAME_PREFIX, placesOf } from "./places.ts";
import { PODMAN } from "./podman.ts";

/** Ignores podman's failures, because a run must get its result. @param names a regular expression */
export async function removeContainers(access: RootAccess, names: string): Promise<void> {
  if (!(await hasPodman(access))) return;
  const remove = () => podman(access, ["rm", "--force", "--time=0", `--filter=name=${names}`]);
  // If conmon was killed, podman 5.4 fails the first time.
  if ((await remove()).exitCode !== 0) await remove();
}

/** Removes the containers of runs that have ended, or that systemd does not know. */
export async function removeStrayContainers(access: RootAccess): Promise<void> {
  const { stdout } = await podman(access, ["ps", "--all", "--format={{.Names}}"]);
  for (const name of stdout.split("\n").filter((each) => each.startsWith(NAME_PREFIX))) {
    const { state, unitFile } = placesOf(name.slice(NAME_PREFIX.length));
    const isGoing = (await access.exists(unitFile)) && !(await access.exists(`${state}/exit`));
    if (!isGoing) await removeContainers(access, `^${name}$`);
  }
}

/** In a unit, because the helper's sandbox is too tight for podman. */
function podman(access: RootAccess, args: readonly string[]): Promise<ProgramResult> {
  const unit = ["--quiet", "--collect", "--pipe", "--service-type=oneshot", "--property=TimeoutStartSec=20"];
  return access.run("systemd-run", [...unit, "--", PODMAN, ...args], { timeoutMs: STOP_WITHIN_MS });
}
