// `pi-controller go-back`. Later versions go back by themselves, but 0.4.0 and earlier know nothing of the kept files.
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { MeshError } from "@pi-controller/schema";
import { becomeOwnerOf } from "../storage/become-owner.ts";
import { TRUST } from "../storage/data-directory.ts";
import { MemoryDirectory } from "../storage/memory-directory.ts";
import { KEPT_DAYS } from "./expiry.ts";
import { FORMAT_FILE, readFormat, UNSTATED } from "./format.ts";
import { readKeptIndex, restoreKeptCopy, rollBack } from "./kept-copy.ts";

/** @returns what to tell the user. @throws MeshError FAILED_PRECONDITION if the peer is running, or the old files are gone */
export async function goBack(dataDir: string): Promise<string> {
  becomeOwnerOf(dataDir);
  const memory = await MemoryDirectory.open(dataDir);
  await rollBack(dataDir);
  const kept = await readKeptIndex(dataDir);
  if (kept !== undefined) {
    await memory.remove();
    await restoreKeptCopy(dataDir);
    const upgradedAt = new Date(kept.upgradedAtMs).toISOString();
    return `This node's data is back as it was at ${upgradedAt}, before its upgrade. Start the earlier version now.`;
  }
  if (!existsSync(join(dataDir, TRUST))) await rm(join(dataDir, FORMAT_FILE), { force: true });
  if ((await readFormat(dataDir)) === UNSTATED) return `The data in ${dataDir} needs no change.`;
  const reason = `They exist only for ${KEPT_DAYS} days after an upgrade that has migrated the data`;
  throw new MeshError("FAILED_PRECONDITION", `${dataDir} has no old files to go back to. ${reason}`);
}
