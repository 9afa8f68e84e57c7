import { readFile } from "node:fs/promises";
import { ifThere, type Logger, writePrivateFile } from "@pi-controller/runtime";
import * as z from "zod";
import { isCursor } from "../journal/cursor.ts";

const checkpointSchema = z.object({
  /** The latest decision that this node has applied. */
  revision: z.int(),
  /** The last record that was forwarded. */
  cursor: z.string().refine(isCursor).optional(),
});
export type Checkpoint = z.infer<typeof checkpointSchema>;

/** Port: forwarding state that survives restarts. Neither method rejects, because a broken disk is when logs matter most. */
export interface CheckpointStore {
  load(): Promise<Checkpoint | undefined>;
  save(checkpoint: Checkpoint): Promise<void>;
}

/** A file that is written only when the checkpoint has changed. */
export function checkpointFile(path: string, logger: Logger): CheckpointStore {
  let saved: string | undefined;
  return {
    async load() {
      try {
        saved = await ifThere(readFile(path, "utf8"));
        return saved === undefined ? undefined : checkpointSchema.parse(JSON.parse(saved));
      } catch (error) {
        logger.warn({ error }, "Could not read the log forwarding position; starting with new lines");
        return undefined;
      }
    },
    async save(checkpoint) {
      const text = JSON.stringify(checkpoint);
      if (text === saved) return;
      try {
        await writePrivateFile(path, text);
        saved = text;
      } catch (error) {
        logger.warn({ error }, "Could not save the log forwarding position");
      }
    },
  };
}
