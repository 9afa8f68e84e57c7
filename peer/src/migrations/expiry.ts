import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Clock, type Logger, repeat, type Timer } from "@pi-controller/runtime";
import { DAY_MS } from "@pi-controller/schema";
import { BEFORE_UPGRADE } from "../storage/data-directory.ts";

/** How long a node can go back after its data was migrated. */
export const KEPT_DAYS = 30;
/** Often enough for a Pi that is on for only part of each day. */
const CHECK_EVERY_MS = 3_600_000;

/** Deletes the old files once their time is over. @returns undefined if there are none */
export function expireKeptCopy(
  dataDir: string,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): Timer | undefined {
  if (!existsSync(join(dataDir, BEFORE_UPGRADE))) return undefined;
  async function check(): Promise<void> {
    const { discardKeptCopy, readKeptIndex } = await import("./kept-copy.ts");
    const kept = await readKeptIndex(dataDir);
    if (kept !== undefined && clock.now() < kept.upgradedAtMs + KEPT_DAYS * DAY_MS) return;
    await discardKeptCopy(dataDir);
    timer.cancel();
    logger.info({}, "Deleted the files of before the upgrade");
  }
  const onError = (error: unknown) =>
    logger.warn({ error }, "Could not delete the files of before the upgrade");
  const timer = repeat(clock, CHECK_EVERY_MS, check, onError);
  return timer;
}
