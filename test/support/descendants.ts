import { readFileSync } from "node:fs";

/** Programs that a process has started, directly or not. */
export function descendantsOf(pid: number): readonly number[] {
  const list = unlessEnded(() => readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8")) ?? "";
  const children = list.split(" ").filter(Boolean).map(Number);
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

export function killDescendants(pid: number): void {
  for (const descendant of descendantsOf(pid)) unlessEnded(() => process.kill(descendant, "SIGKILL"));
}

/** @returns undefined if the process that `act` refers to has ended */
function unlessEnded<Result>(act: () => Result): Result | undefined {
  try {
    return act();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ESRCH") return undefined;
    throw error;
  }
}
