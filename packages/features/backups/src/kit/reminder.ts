import { defineCollection, type WritableDocument } from "@pi-controller/document";
import { type NodeClock, rendezvousOrder } from "@pi-controller/runtime";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { EmergencyKit } from "../emergency-kit.ts";
import type { BackupNodes } from "../ports.ts";
import { MESH } from "../records.ts";

const REPEAT_MS = 90 * 86_400_000;
/** Time to print a new kit. */
const GRACE_MS = 3_600_000;

const reminders = defineCollection({
  name: "kit-reminder",
  backup: { omitted: "derived" },
  schema: z.object({ task: z.string().max(32), at: timestampSchema }),
});

export interface ReminderComponents {
  readonly kit: Pick<EmergencyKit, "state" | "status">;
  readonly mesh: WritableDocument;
  readonly nodes: Pick<BackupNodes, "all" | "isAlive" | "self">;
  readonly nodeClock: Pick<NodeClock, "isSteady" | "now">;
  readonly onReminder: (message: string) => void;
}

/** Tells the owner that the kit needs attention. One node does so, and repeats it every three months. */
export async function remindOfKit({
  kit,
  mesh,
  nodeClock,
  nodes,
  onReminder,
}: ReminderComponents): Promise<void> {
  const alive = nodes.all().filter((node) => nodes.isAlive(node));
  if (!nodeClock.isSteady() || rendezvousOrder("kit reminder", alive)[0] !== nodes.self) return;
  const { task } = kit.status();
  if (task === null) return;
  const nowMs = nodeClock.now();
  const isWithin = (limitMs: number, at = "") => Math.abs(nowMs - Date.parse(at)) < limitMs;
  const last = mesh.collection(reminders).get(MESH);
  if (last?.task === task && isWithin(REPEAT_MS, last.at)) return;
  if (isWithin(GRACE_MS, kit.state().pending?.kit.createdAt)) return;
  const { kitAdvice } = await import("../contract/kit-advice.ts");
  await mesh.collection(reminders).put(MESH, { task, at: new Date(nowMs).toISOString() });
  onReminder(`${kitAdvice[task]} See the Backups page.`);
}
