import { appendFileSync, mkdirSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { FatalError } from "./log.ts";
import type { Machine } from "./machine.ts";
import { VERSION } from "./version.ts";

/**
 * Delays or fails the start of a server or agent, as a test has asked.
 *
 * @throws FatalError if this start is to fail
 */
export async function injectStartFaults(machine: Machine): Promise<void> {
  if (machine.brokenVersion === VERSION) throw new FatalError("apiserver exited: this version is broken");
  if (machine.failedStarts > 0 && countStart(machine) <= machine.failedStarts)
    throw new FatalError("failed to start: a passing error");
  await sleep(machine.readyMs);
}

/** @returns the number of starts since K3s was installed, including this one */
function countStart(machine: Machine): number {
  const file = machine.path("/run/k3s/starts");
  mkdirSync(dirname(file), { recursive: true });
  appendFileSync(file, ".");
  return statSync(file).size;
}
