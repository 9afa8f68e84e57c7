import { setTimeout as sleep } from "node:timers/promises";
import { log, messageOf } from "./log.ts";

const POLL_MS = 100;
const LOG_EVERY_MS = 5000;

/** Polls until a condition holds, however long that takes, as K3s does. Logs `message` every few seconds meanwhile. */
export async function waitUntil(message: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  let loggedMs = performance.now();
  while (!(await condition())) {
    if (performance.now() - loggedMs > LOG_EVERY_MS) {
      loggedMs = performance.now();
      log.info(message);
    }
    await sleep(POLL_MS);
  }
}

/** Repeats some work in the background for as long as the process runs. Logs each new failure once. */
export function repeat(what: string, everyMs: number, work: () => Promise<void>): void {
  let lastFailure: string | undefined;
  const run = async (): Promise<void> => {
    const failure = await work().then(() => undefined, messageOf);
    if (failure !== undefined && failure !== lastFailure) log.warn(`Failed to ${what}: ${failure}`);
    lastFailure = failure;
    setTimeout(() => void run(), everyMs);
  };
  void run();
}
