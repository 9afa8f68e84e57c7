import { existsSync } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { ifThere, writePrivateFile } from "@pi-controller/runtime";
import { BOOT_EPOCH, DOCUMENTS } from "./data-directory.ts";

/**
 * Increments the counter of this peer's starts, by which others tell one run from the previous one. They ignore an
 * epoch that goes backwards, so a lost counter restarts from the Unix time in seconds, which no peer has counted up to.
 *
 * @param nowMs Unix time in ms
 * @returns 1 at the first start
 */
export async function nextBootEpoch(dataDirectory: string, nowMs: number): Promise<number> {
  const path = join(dataDirectory, BOOT_EPOCH);
  await mkdir(dataDirectory, { recursive: true, mode: 0o700 });
  const isFirst = !existsSync(join(dataDirectory, DOCUMENTS));
  const epoch = (await readEpoch(path)) ?? (isFirst ? 1 : Math.floor(nowMs / 1_000));
  await saveBootEpoch(dataDirectory, epoch);
  return epoch;
}

/**
 * Stores the epoch above which the next start continues. The pins feature raises it to the first part of its fencing
 * tokens.
 */
export function saveBootEpoch(dataDirectory: string, epoch: number): Promise<void> {
  return writePrivateFile(join(dataDirectory, BOOT_EPOCH), `${epoch}\n`);
}

/** @returns the epoch of the next start; undefined when that is not known */
async function readEpoch(path: string): Promise<number | undefined> {
  const text = (await ifThere(readFile(path, "utf8")))?.trim() ?? "";
  const epoch = Number(text);
  return text !== "" && Number.isSafeInteger(epoch) && epoch >= 0 ? epoch + 1 : undefined;
}
