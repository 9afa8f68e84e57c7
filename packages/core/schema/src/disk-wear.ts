import * as z from "zod";
import { storageDeviceSchema } from "./board.ts";
import { nodeIdSchema } from "./primitives.ts";

const bytes = z.number().nonnegative();

/** The wear of a node's system disk. Unknown values are null. */
export const nodeWearSchema = z.object({
  node: nodeIdSchema,
  /**
   * `wears-fast`: the current write rate could wear the disk out within a year. `near-end`: the disk reports that it
   * is nearly worn out. `unknown`: it has been monitored for less than a day, or the endurance of its type is
   * unknown.
   */
  state: z.enum(["unknown", "good", "wears-fast", "near-end"]),
  /** The state as a sentence, with figures. */
  summary: z.string(),
  disk: storageDeviceSchema.nullable(),
  /** Bytes written per day, averaged over the last day, or since the node started if that is shorter. */
  dailyBytes: z
    .object({
      total: bytes,
      peer: bytes.nullable(),
      /** Written by K3s and its pods. */
      k3s: bytes.nullable(),
      /** Written by other programs. */
      others: bytes,
    })
    .nullable(),
  /** Bytes written since the file systems were created. */
  writtenBytes: bytes.nullable(),
  /** The used life that the disk reports, rounded up to a multiple of 10. 110 means that its rated life is exceeded. */
  usedPercent: z.number().nullable(),
  /**
   * The estimated life at the current rate. It is the remaining life if the disk reports `usedPercent`, and the total
   * otherwise.
   */
  years: z.object({ least: z.number(), most: z.number() }).nullable(),
});
export type NodeWear = z.infer<typeof nodeWearSchema>;
