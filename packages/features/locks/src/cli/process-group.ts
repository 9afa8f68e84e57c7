import { existsSync, readdirSync, readFileSync } from "node:fs";
import { errorCode } from "@pi-controller/runtime";

/** @returns `denied` if all processes of the group belong to another user, as after `sudo` */
export function signalGroup(group: number, signal: NodeJS.Signals | 0): "sent" | "gone" | "denied" {
  try {
    process.kill(-group, signal);
    return "sent";
  } catch (error) {
    if (errorCode(error) === "ESRCH") return "gone";
    if (errorCode(error) === "EPERM") return "denied";
    throw error;
  }
}

/** Zombies do not count, because in a container without an init process nobody reaps them. */
export function isGroupRunning(group: number): boolean {
  const states = statesIn(group);
  return states.length === 0 ? signalGroup(group, 0) !== "gone" : states.some((state) => state !== "Z");
}

/** The states of a group's processes, as far as `/proc` exists and shows them. */
function statesIn(group: number): readonly string[] {
  const pids = existsSync("/proc") ? readdirSync("/proc").filter((name) => /^\d+$/.test(name)) : [];
  return pids.flatMap((pid) => {
    try {
      // The fields are "PID (NAME) STATE PARENT GROUP ...", and the name may contain anything.
      const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
      const [state = "", , itsGroup] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      return Number(itsGroup) === group ? [state] : [];
    } catch {
      // The process has just ended, or is hidden from this user.
      return [];
    }
  });
}
