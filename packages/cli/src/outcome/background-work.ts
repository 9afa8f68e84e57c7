import { setTimeout as sleep } from "node:timers/promises";
import {
  type BackgroundWork,
  type Caller,
  interruptible,
  type Terminal,
  tolerateOutages,
} from "@pi-controller/cli-kit";

const EVERY_MS = 500;

/**
 * Waits until the work has ended. Ctrl-C ends only the waiting.
 *
 * @param onEnd gets the final answer, and returns the exit code
 */
export function awaitWork(
  work: BackgroundWork,
  {
    client,
    output,
    terminal,
  }: { readonly client: Caller; readonly output: unknown; readonly terminal: Terminal },
  onEnd: (output: unknown) => Promise<number>,
): Promise<number> {
  const poll = tolerateOutages(async () => ({ ended: await work.poll(client, output) }), {
    ended: undefined,
  });
  const wait = async (signal: AbortSignal) => {
    let { ended } = await poll();
    if (ended === undefined) terminal.note(`Waiting for ${work.what} ...\n`);
    while (ended === undefined) {
      await sleep(EVERY_MS, undefined, { signal });
      ({ ended } = await poll());
    }
    return onEnd(ended.output);
  };
  return interruptible(wait, () => terminal.note("Stopped waiting. The work continues on the node.\n"));
}
