// Pauses all processes of a Kubernetes pod with the kernel's cgroup freezer. It needs neither the API server nor a restart.
import { globSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { type Clock, ifThere, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

const CGROUPS = "/sys/fs/cgroup";
/** A process that is waiting for a slow card freezes only afterwards. */
const FREEZE_WITHIN_MS = 60_000;
const POLL_MS = 20;

const FREEZERS = [
  // cgroups v1
  { root: "/freezer", control: "freezer.state", on: "FROZEN", off: "THAWED", state: "freezer.state" },
  { root: "", control: "cgroup.freeze", on: "1", off: "0", state: "cgroup.events" },
] as const;
const FROZEN = /^FROZEN$|^populated 1\nfrozen 1$/m;

export interface PodFreezer {
  /** @throws MeshError ABORTED if the pod has gone, or does not freeze */
  freeze(clock: Clock): Promise<void>;
  /** @returns whether the pod was still there, and frozen */
  thaw(): Promise<boolean>;
}

/** @returns undefined if no pod with this uid runs on this node */
export function podFreezer(uid: string, cgroups = CGROUPS): PodFreezer | undefined {
  for (const { control, off, on, root, state } of FREEZERS) {
    // The systemd driver writes the uid with underscores. Pods of two of the three QoS classes are one level deeper.
    const pattern = `${cgroups}${root}/kubepods*/{,*/}*pod${uid.replaceAll("-", "[-_]")}*/${control}`;
    const [file] = globSync(pattern);
    if (file === undefined) continue;
    const set = (value: string) => ifThere(writeFile(file, value, { flag: "r+" }));
    const isFrozen = async (): Promise<boolean> =>
      FROZEN.test((await ifThere(readFile(file.replace(control, state), "utf8"))) ?? "");
    return {
      async freeze(clock) {
        const untilMs = clock.monotonic() + FREEZE_WITHIN_MS;
        // With cgroups v1, a process that forks meanwhile freezes only at a further write.
        for (await set(on); !(await isFrozen()); await set(on)) {
          if (clock.monotonic() > untilMs) throw new MeshError("ABORTED", "The replica could not be paused");
          await sleep(clock, POLL_MS);
        }
      },
      async thaw() {
        const wasFrozen = await isFrozen();
        await set(off);
        return wasFrozen;
      },
    };
  }
  return undefined;
}
