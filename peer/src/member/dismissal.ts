import { type Clock, type Logger, sleep } from "@pi-controller/runtime";
import { markForgetting } from "../storage/data-directory.ts";

const RETRY_MS = 10_000;

/** Records on the disk that this machine must wipe its identity, retrying until that works. Its pins stay suspended. */
export async function noteDismissal(
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  dataDir: string,
): Promise<void> {
  for (;;) {
    try {
      await markForgetting(dataDir);
      return;
    } catch (error) {
      logger.error({ error }, "Could not record that this node must erase its identity; retrying");
      await sleep(clock, RETRY_MS);
    }
  }
}
