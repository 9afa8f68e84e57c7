// The output guard runs on through an upgrade, so it can hold the snapshots of any earlier peer.
import { type StoredSnapshot, storedSnapshotSchema } from "@pi-controller/device-model/snapshot";
import * as z from "zod";

/** Release 0.3.0 needs the key, and does not say when it took a snapshot. */
const memoSchema = storedSnapshotSchema.partial({ at: true }).extend({ key: z.string() });

/** A snapshot that the guard has held. One without a time counts as taken at `assumedAt`. */
export function fromGuardMemo(
  memo: unknown,
  assumedAt: StoredSnapshot["at"],
): (StoredSnapshot & { readonly key: string }) | undefined {
  const parsed = memoSchema.safeParse(memo).data;
  return parsed && { ...parsed, at: parsed.at ?? assumedAt };
}

/** Whether release 0.3.0 wrote it. That release leaves `snapshots.json` on the card, so after a rollback the file is outdated. */
export function isUndated(memo: unknown): boolean {
  const parsed = memoSchema.safeParse(memo).data;
  return parsed !== undefined && parsed.at === undefined;
}
