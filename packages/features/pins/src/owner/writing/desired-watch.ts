import type { DesiredRecord } from "@pi-controller/hardware/schemas";
import { RecentMap, Reconciler, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { desiredCollection, desiredDigest } from "../../collections.ts";
import type { OwnerParts } from "../parts.ts";
import { eventDataOf } from "../reporting/events.ts";
import type { Writes } from "./writes.ts";

/** Reservations whose last value is remembered: far more than a board has. */
const MAX_REMEMBERED = 1_024;

export interface DesiredWatch {
  start(): void;
  stop(): Promise<void>;
}

/**
 * Writes what users left in the mesh document for this node while it was away. Any member can put something there, so
 * only what a user has signed counts, and it has to pass the checks that any write does.
 */
export function desiredWatch(parts: OwnerParts, writes: Writes): DesiredWatch {
  const { node, mesh, evidence, registry, records, events, clock, trustedNow, onError } = parts;
  /**
   * What some user did sign, and was looked at last for each reservation. Putting it, or an older one, into the
   * document again does not bring it back over what was written since.
   */
  const done = new RecentMap<string, Pick<DesiredRecord, "signature" | "writtenAt">>(MAX_REMEMBERED);
  let unsubscribe: Unsubscribe | undefined;
  const reconciler = new Reconciler(clock, takeAll);

  async function takeAll(): Promise<void> {
    const collection = mesh.collection(desiredCollection);
    for (const desired of collection.all()) {
      if (reconciler.isStopped) return;
      // The key that it is under is not its own: a hostile record, and not to be found again by its id.
      const isItself = collection.get(desired.id)?.signature === desired.signature;
      if (desired.node !== node || !isItself) continue;
      try {
        await take(desired);
      } catch (error) {
        onError(error, "Could not take a value that was written while this node was away");
        reconciler.retryLater();
      }
    }
  }

  async function take(desired: DesiredRecord): Promise<void> {
    const { id, signature } = desired;
    if (done.get(id)?.signature !== signature) {
      const reason = await refusal(desired);
      if (reason !== undefined) discard(desired, reason);
    }
    await writeDown(desired);
    await mesh.transact((transaction) => {
      // One that was written over it meanwhile stays to be looked at.
      const current = transaction.get(desiredCollection, id);
      if (current?.signature === signature) transaction.delete(desiredCollection, id);
    });
  }

  /** So that a restart does not make it new to this node. Never of what nobody has signed. */
  async function writeDown({ id, signature, writtenAt }: DesiredRecord): Promise<void> {
    const reservation = registry.get(id);
    if (reservation === undefined || done.get(id)?.signature !== signature) return;
    if (writtenAt <= (reservation.record.desiredAt ?? "")) return;
    await records.change([reservation], (record) => ({ ...record, desiredAt: writtenAt }));
  }

  /** @returns why it was not written. @throws MeshError when that may be otherwise later */
  async function refusal(desired: DesiredRecord): Promise<string | undefined> {
    const { id, token, value, signature, writtenAt, applyBefore } = desired;
    if (trustedNow() >= Date.parse(applyBefore)) return "too late";
    const stoppedAtMs = parts.settings.lastReportedStopMs ?? Number.NEGATIVE_INFINITY;
    if (Date.parse(writtenAt) <= stoppedAtMs) return "older than an emergency stop";
    try {
      const requester = await evidence.verifyIntent(signature, desiredDigest(desired));
      const before = done.get(id)?.writtenAt ?? registry.get(id)?.record.desiredAt ?? "";
      if (writtenAt < before) return "older than what was written or looked at before it";
      const isOverwritten = Date.parse(writtenAt) < (registry.get(id)?.valueOfMs ?? 0);
      if (isOverwritten) return "older than what was written since";
      // The very same, from before a restart: it was taken then.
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

/** Whether it may be otherwise before the value is too late. */
function isTransient(code: string): boolean {
  return code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED" || code === "RESOURCE_EXHAUSTED";
}
