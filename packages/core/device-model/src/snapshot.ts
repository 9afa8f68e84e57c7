// Each rule and driver has one snapshot: JSON data whose times are on its process's monotonic clock. The output guard carries it
// across a restart, and the card across a boot. Other releases read it too, so only add optional fields.
import * as z from "zod";
import { type Times, timesShiftedBy } from "./deadline.ts";
import { type Outage, type ResumeClass, resume, type Verdict } from "./resume.ts";

export { Deadline, type Times } from "./deadline.ts";
export * from "./resume.ts";

type Unsubscribe = () => void;

/** A snapshot as the guard or the card holds it. */
export const storedSnapshotSchema = z.object({
  data: z.unknown(),
  /** The machine's uptime minus the writer's monotonic clock. */
  clockOffsetMs: z.number(),
  /** When it was taken, by the wall clock and by the machine's monotonic clock. */
  at: z.object({ wallMs: z.number(), bootId: z.string(), uptimeMs: z.number() }),
  /** Set if the wall clock was not confirmed then. */
  isTimeUnknown: z.literal(true).optional(),
  /** The latest emergency stop until then, in ms since 1970. Without it, any stop after `at` counts as new. */
  lastStopMs: z.number().optional(),
});
export type StoredSnapshot = z.infer<typeof storedSnapshotSchema>;

/** A snapshot from an earlier process. */
export interface Snapshot {
  /** Use `readSnapshot`. */
  readonly data: unknown;
  /** This process's monotonic clock minus the writer's. An outage of unknown length counts as none. */
  shiftMs(): number;
  outage(): Outage;
  /** Calls back when more may be known about the outage. */
  observe(listener: () => void): Unsubscribe;
}

/** The snapshots of this node. A key is a device's id or `rule/NAME`, and contains no spaces. */
export interface Snapshots {
  /** Calls `take` at an orderly stop, before the outputs are made safe. It returns undefined if there is nothing to resume. */
  keep(key: string, take: () => unknown): Unsubscribe;
  /** Takes a snapshot for the guard, so that it survives a crash. It writes nothing to the card. */
  changed(key: string): void;
  /** Replaces the snapshot that was taken for a coming reboot, because a command has outdated it. */
  retake(key: string): void;
  /** For a power cut: the form in which an owner saves a snapshot in its own file, within its own budget of writes. */
  stamp(data: unknown): StoredSnapshot;
  /** The node has turned out to run from a copy of its card. */
  distrustCard(): void;
  /** Opens a snapshot from the owner's file. */
  open(stored: StoredSnapshot): Snapshot;
  /** The previous peer's latest snapshot, once the hand-over has settled. */
  inherited(key: string): Snapshot | undefined;
}

/** @returns the data with its times on this process's clock, or undefined if it fails the schema */
export function readSnapshot<Data>(
  snapshot: Pick<Snapshot, "data" | "shiftMs">,
  schemaOf: (times: Times) => z.ZodType<Data>,
): Data | undefined {
  return schemaOf(timesShiftedBy(snapshot.shiftMs())).safeParse(snapshot.data).data;
}

export interface ResumeListener {
  readonly onContinue?: () => void;
  /** It can follow `onContinue`, if the card turns out to be an old copy. */
  readonly onDrop?: (outage: Outage) => void;
}

/** Calls back as soon as `resume` has decided, which may be before this returns. Each callback runs at most once. */
export function followResume(
  snapshot: Snapshot,
  resumeClass: ResumeClass,
  { onContinue, onDrop }: ResumeListener,
): Unsubscribe {
  let verdict: Verdict = "wait";
  function check(): void {
    const outage = snapshot.outage();
    if (verdict === "drop" || (verdict === "continue" && outage.cause !== "old-card")) return;
    verdict = resume(outage, resumeClass);
    if (verdict === "continue") onContinue?.();
    else if (verdict === "drop") onDrop?.(outage);
  }
  const unobserve = snapshot.observe(check);
  check();
  return unobserve;
}
