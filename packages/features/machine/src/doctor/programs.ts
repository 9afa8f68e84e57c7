import { type RootAccess, runChecked } from "@pi-controller/hosts";

/** A whole request has 8 s, and a hanging program must not make the other checks time out. */
const TIMEOUT_MS = 4_000;

/** @returns the program's output, trimmed. @throws MeshError if it is missing, fails or hangs */
export async function outputOf(
  access: RootAccess,
  program: string,
  ...args: readonly string[]
): Promise<string> {
  return (await runChecked(access, program, args, { timeoutMs: TIMEOUT_MS })).trim();
}

/** @returns the state of a systemd unit, such as `active`; empty without systemd */
export async function unitState(access: RootAccess, unit: string): Promise<string> {
  return (await access.run("systemctl", ["is-active", unit], { timeoutMs: TIMEOUT_MS })).stdout.trim();
}
