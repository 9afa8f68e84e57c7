import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

export const pendingChangeSchema = z.object({
  /**
   * With `move-in`, the device has left its former node, and waits for this one. With `move`, it belongs to another node by now,
   * and this one has yet to let go of it. Only that cannot be cancelled.
   */
  change: z.enum(["create", "update", "delete", "move", "move-in", "rename"]),
  /** With `rename`, the name that its node still uses. */
  formerName: z.string().max(100).optional(),
  /** When the change was saved. */
  since: timestampSchema,
  state: z.enum(["pending", "failed"]),
  /** Why it has failed. */
  problem: z.string().max(500).optional(),
});
export type PendingChange = z.infer<typeof pendingChangeSchema>;

const NOUNS = {
  create: "The new device",
  update: "The change",
  delete: "The deletion",
  move: "The move",
  "move-in": "The move",
  rename: "The new name",
} as const;

/** A sentence such as "The change is saved, and waits for pi-c." @param when such as "5m ago" */
export function describePending(
  { change, formerName, problem, state }: PendingChange,
  nodeName: string,
  when?: string,
): string {
  const noun = formerName === undefined ? NOUNS[change] : `${NOUNS[change]} for ${formerName}`;
  const saved = `${noun} ${when === undefined ? "is saved" : `was saved ${when}`}`;
  if (state === "failed")
    return `${saved}, but ${nodeName} could not apply it: ${problem?.replace(/\.$/, "")}.`;
  return change === "move"
    ? `${saved}. ${nodeName} drops its copy when it is back.`
    : `${saved}, and waits for ${nodeName}.`;
}
