import { actorSchema } from "@pi-controller/device-model";
import { type ResumeClass, readSnapshot, resume, type Snapshot } from "@pi-controller/device-model/snapshot";
import type { Unsubscribe } from "@pi-controller/runtime";
import * as z from "zod";
import { CLOSED, type DriveStatus, OPEN } from "./drive.ts";

const moveSchema = z.object({
  target: z.number().min(CLOSED).max(OPEN),
  by: actorSchema,
  source: z.enum(["command", "standing"]),
});
export type Move = z.infer<typeof moveSchema>;

/** A shutter's snapshot. Undefined unless it is carrying out an order. */
export function moveOf({ cause, target }: DriveStatus): Move | undefined {
  if (target === undefined || cause?.by === undefined) return undefined;
  return { target, by: cause.by, source: cause.source === "standing" ? "standing" : "command" };
}

/** The movement that a restart has halted, until the shutter can finish it. */
export class UnfinishedMove {
  #snapshot: Snapshot | undefined;
  #unobserve: Unsubscribe | undefined;
  #isDropped = false;

  /** @param onNews called when `take` may have a different answer */
  inherit(snapshot: Snapshot, onNews: () => void): void {
    if (this.#isDropped) return;
    this.#snapshot = snapshot;
    this.#unobserve = snapshot.observe(onNews);
  }

  /** Call it when the shutter can move, since its outage lasts until then. @returns the movement, at most once */
  take(resumeClass: ResumeClass): Move | undefined {
    const snapshot = this.#snapshot;
    if (snapshot === undefined) return undefined;
    const verdict = resume(snapshot.outage(), resumeClass);
    if (verdict !== "wait") this.drop();
    return verdict === "continue" ? readSnapshot(snapshot, () => moveSchema) : undefined;
  }

  /** Also applies to a snapshot that has yet to be read. */
  drop(): void {
    this.#isDropped = true;
    this.#snapshot = undefined;
    this.#unobserve?.();
  }
}
