// Reads the relations between processes from /proc.
import { readdirSync, readFileSync } from "node:fs";

export interface ProcessInfo {
  readonly pid: number;
  readonly parent: number;
  /** The first 15 characters of its title. */
  readonly name: string;
  /** Whether it has exited, and waits for its parent to collect the status. */
  readonly isZombie: boolean;
}

/** @returns undefined if there is no such process */
export function processInfo(pid: number): ProcessInfo | undefined {
  try {
    const [, name = "", state, parent] =
      /\((.*)\) (\S) (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8")) ?? [];
    return { pid, parent: Number(parent), name, isZombie: state === "Z" };
  } catch {
    // It has exited, or belongs to a user whose processes are hidden.
    return undefined;
  }
}

/** Lists a process's children, their children and so on, parents first. */
export function descendantsOf(pid: number): ProcessInfo[] {
  const all = readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => processInfo(Number(name)) ?? []);
  const children = Map.groupBy(all, ({ parent }) => parent);
  const below = (parent: number): ProcessInfo[] =>
    (children.get(parent) ?? []).flatMap((child) => [child, ...below(child.pid)]);
  return below(pid);
}

/** Lists a process, its parent, and so on. */
export function lineageOf(pid: number): ProcessInfo[] {
  const info = processInfo(pid);
  return info === undefined ? [] : [info, ...lineageOf(info.parent)];
}

/** @returns false if the process has exited, or belongs to another user */
export function trySignal(pid: number, signal: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}
