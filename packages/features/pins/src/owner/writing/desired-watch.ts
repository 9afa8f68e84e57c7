import type { DesiredRecord } from "@pi-controller/hardware/schemas";
import { RecentMap, Reconciler, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { desiredCollection, desiredDigest } from "../../collections.ts";
import type { OwnerParts } from "../parts.ts";
import { eventDataOf } from "../reporting/events.ts";
import type { Writes } from "./writes.ts";

/** How many reservations' last deferred writes are remembered; far more than a board has. */
const MAX_REMEMBERED = 1_024;

export interface DesiredWatch {
  start(): void;
  stop(): Promise<void>;
}

/**
 * Applies the deferred writes that users left in the mesh document while this node was unreachable. Any member can
 * write there, so each needs a user's signature, and must pass the same checks as a direct write.
 */
export function desiredWatch(parts: OwnerParts, writes: Writes): DesiredWatch {
  const { node, mesh, evidence, registry, records, events, trustedNow } = parts;
  /** The last validly signed write of each reservation, so that neither it nor an older one is replayed. */
  const done = new RecentMap<string, Pick<DesiredRecord, "signature" | "writtenAt">>(MAX_REMEMBERED);
  let unsubscribe: Unsubscribe | undefined;
  const reconciler = new Reconciler(parts, {
    pass: takeAll,
    failureMessage: "Failed to apply a value that was written while this node was down",
  });

  async function takeAll(): Promise<void> {
    const collection = mesh.collection(desiredCollection);
    const errors: unknown[] = [];
    for (const desired of collection.all()) {
      if (reconciler.isStopped) return;
      // A record whose key differs from its id is hostile, and cannot be looked up by id.
      const isItself = collection.get(desired.id)?.signature === desired.signature;
      if (desired.node !== node || !isItself) continue;
      // One failing pin must not hold up the others.
      await take(desired).catch((error: unknown) => errors.push(error));
    }
    if (errors.length > 0) throw errors[0];
  }

  async function take(desired: DesiredRecord): Promise<void> {
    const { id, signature } = desired;
    if (done.get(id)?.signature !== signature) {
      const reason = await refusal(desired);
      if (reason !== undefined) discard(desired, reason);
    }
    await writeDown(desired);
    await mesh.transact((transaction) => {
      // If it was replaced in the meantime, keep the new one for the next pass.
      const current = transaction.get(desiredCollection, id);
      if (current?.signature === signature) transaction.delete(desiredCollection, id);
    });
  }

  /** Persists that a validly signed write was processed, so that it is not replayed after a restart. */
  async function writeDown({ id, signature, writtenAt }: DesiredRecord): Promise<void> {
    const reservation = registry.get(id);
    if (reservation === undefined || done.get(id)?.signature !== signature) return;
    if (writtenAt <= (reservation.record.desiredAt ?? "")) return;
    await records.change([reservation], (record) => ({ ...record, desiredAt: writtenAt }));
  }

  /**
   * @returns why the value was not written
   * @throws MeshError for a transient failure
   */
  async function refusal(desired: DesiredRecord): Promise<string | undefined> {
    const { id, token, value, signature, writtenAt, applyBefore } = desired;
    if (trustedNow() >= Date.parse(applyBefore)) return "too late";
    if (Date.parse(writtenAt) <= stoppedUntilMs(parts)) return "older than an emergency stop";
    try {
      const requester = await evidence.verifyIntent(signature, desiredDigest(desired));
      const before = done.get(id)?.writtenAt ?? registry.get(id)?.record.desiredAt ?? "";
      if (writtenAt < before) return "older than a deferred value that was already processed";
      const isOverwritten = Date.parse(writtenAt) < (registry.get(id)?.valueOfMs ?? 0);
      if (isOverwritten) return "older than the latest write";
      // The same write was already processed before a restart.
      if (writtenAt === before && !done.has(id)) return undefined;
      const context = { requester, correlationId: id, idempotencyKey: undefined };
      const [result] = await writes.write([{ id, token, value }], context, Date.parse(writtenAt));
      const refused = result !== undefined && "error" in result ? result.error : undefined;
      if (refused !== undefined && isTransient(refused.code)) {
        throw new MeshError("UNAVAILABLE", refused.detail);
      }
      done.set(id, { signature, writtenAt });
      return refused?.detail;
    } catch (error) {
      if (error instanceof MeshError && !isTransient(error.code)) return error.message;
      throw error;
    }
  }

  function discard({ id }: DesiredRecord, reason: string): void {
    const reservation = registry.get(id);
    const data =
      reservation === undefined
        ? { reservation: id, resource: "", namespace: "", name: null, holder: "" }
        : eventDataOf(reservation);
    events.emit("gpio.desired.discarded", { ...data, reason }, undefined);
  }

  return {
    start() {
      unsubscribe = mesh.collection(desiredCollection).observe(() => reconciler.trigger());
      reconciler.trigger();
    },

    async stop() {
      reconciler.stop();
      unsubscribe?.();
      await reconciler.settled();
    },
  };
}

/** Whether a retry might succeed before the write's deadline. */
function isTransient(code: string): boolean {
  return code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED" || code === "RESOURCE_EXHAUSTED";
}

/** The latest time at which outputs are known to have been stopped, in ms since 1970. */
function stoppedUntilMs({ settings, stops, trustedNow }: OwnerParts): number {
  // A time that a wrong clock has left in the future would block all deferred writes until then.
  const past = [stops.lastClearMs, stops.lastStopMs ?? 0].filter((timeMs) => timeMs <= trustedNow());
  return Math.max(settings.lastReportedStopMs ?? 0, ...past);
}
