import { closeSync, constants, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { type Clock, errorCode, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

const RETRY_MS = 10;
const MAX_ATTEMPTS = 300;

/** Whether a supervisor is reading commands in this directory. */
export function hasSupervisor(liveDirectory: string): boolean {
  const pipe = openPipe(liveDirectory);
  if (pipe !== undefined) closeSync(pipe);
  return pipe !== undefined;
}

/** Tells the supervisor of a spare sandbox that its run has come. */
export function wakeSupervisor(liveDirectory: string): void {
  const pipe = openPipe(liveDirectory);
  if (pipe === undefined) throw new MeshError("UNAVAILABLE", "The sandbox ended before the run could start");
  try {
    writeSync(pipe, "\n");
  } finally {
    closeSync(pipe);
  }
}

/**
 * Sends a command to a run's supervisor, if there is one.
 *
 * @param command shorter than 4096 bytes, so that the kernel writes it in one piece
 * @throws MeshError RESOURCE_EXHAUSTED if the supervisor has stopped reading
 */
export async function sendCommand(clock: Clock, liveDirectory: string, command: string): Promise<void> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const pipe = openPipe(liveDirectory);
    if (pipe === undefined) return;
    try {
      writeSync(pipe, `${command}\n`);
      return;
    } catch (error) {
      if (errorCode(error) === "EPIPE") return;
      if (errorCode(error) !== "EAGAIN") throw error;
    } finally {
      closeSync(pipe);
    }
    await sleep(clock, RETRY_MS);
  }
  throw new MeshError("RESOURCE_EXHAUSTED", "The run is not reading its input");
}

/** Writes to a piped run's input without waiting. @returns the bytes that fitted */
export function writeInput(liveDirectory: string, data: Uint8Array): number {
  const pipe = openPipe(liveDirectory, "input");
  if (pipe === undefined) return 0;
  try {
    return writeSync(pipe, data);
  } catch (error) {
    if (errorCode(error) === "EAGAIN" || errorCode(error) === "EPIPE") return 0;
    throw error;
  } finally {
    closeSync(pipe);
  }
}

/** @returns undefined if the pipe does not exist, or nobody reads it */
function openPipe(liveDirectory: string, name = "control"): number | undefined {
  try {
    return openSync(join(liveDirectory, name), constants.O_WRONLY | constants.O_NONBLOCK);
  } catch (error) {
    if (errorCode(error) === "ENXIO" || errorCode(error) === "ENOENT") return undefined;
    throw error;
  }
}
