import {
  type GpioView,
  isDriven,
  isOffValue,
  type ReservationId,
  type ReservationRecord,
} from "@pi-controller/hardware/schemas";
import type { CallContext } from "@pi-controller/procedures";
import { RateLimiter } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { desiredCollection, desiredDigest, reservationsCollection, stopsIn } from "../collections.ts";
import type { GpioWrite } from "../contract/schemas/writes.ts";
import { demandRight, isHolder } from "../owner/writing/guard.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

type Components = Pick<GpioUseCaseComponents, "documents" | "now" | "clock" | "settings">;

/** Margin for an owner whose clock is ahead of ours. The actual deadline is `applyBefore`. */
const SIGNED_LONGER_MS = 60_000;
/** Per reservation, because every deferred write hits the memory cards of all nodes. */
const RATE = { perSecond: 0.5, burst: 20, maxSenders: 1_024 };
const MOST_SIGNED_MS = 7 * 24 * 3_600_000;

/** Deferred writes, which wait in the mesh document for unreachable owners. */
export class DesiredValues {
  readonly #components: Components;
  readonly #rate = new RateLimiter(RATE);

  constructor(components: Components) {
    this.#components = components;
  }

  /**
   * A reservation's deferred write as views show it, or null. Only the owner verifies its author; records that the
   * owner would ignore outright are hidden.
   */
  pendingOf(id: ReservationId, node: NodeId): GpioView["pending"] {
    const { documents, now } = this.#components;
    const record = documents.mesh.collection(desiredCollection).get(id);
    if (record === undefined || record.id !== id || record.node !== node) return null;
    if (Date.parse(record.applyBefore) <= now()) return null;
    const { token, value, writtenAt, applyBefore } = record;
    return { token, value, writtenAt, applyBefore };
  }

  /** Removes a deferred write that a later write has superseded. Throws as `WritableDocument.transact`. */
  async withdraw(id: ReservationId, node: NodeId): Promise<void> {
    const { mesh } = this.#components.documents;
    const left = mesh.collection(desiredCollection).get(id);
    if (left?.id !== id || left.node !== node) return;
    await mesh.transact((transaction) => {
      // Keep one that was stored in the meantime.
      const isSame = transaction.get(desiredCollection, id)?.signature === left.signature;
      if (isSame) transaction.delete(desiredCollection, id);
    });
  }

  /**
   * Stores a deferred write, replacing any earlier one. It is on this node's disk when this resolves. The owner has the
   * final say; this only refuses what the owner would refuse according to its last record.
   *
   * @returns the owner's record of the reservation
   * @throws MeshError NOT_FOUND, PERMISSION_DENIED, ABORTED (stale token), FAILED_PRECONDITION (nothing to drive, or a stop),
   *   RESOURCE_EXHAUSTED (rate limit), DEADLINE_EXCEEDED (it expired before it was stored), and as `CallContext.signIntent`
   */
  async leave(
    id: ReservationId,
    node: NodeId,
    { token, value }: GpioWrite,
    { applyWithinMs, waitedMs }: { readonly applyWithinMs: number; readonly waitedMs: number },
    context: CallContext,
  ): Promise<ReservationRecord> {
    const { documents, now, clock, settings } = this.#components;
    const record = documents.node(node).collection(reservationsCollection).get(id);
    if (record === undefined) {
      throw new MeshError(
        "NOT_FOUND",
        "The node is not responding, and this node does not know the reservation",
      );
    }
    const { requester } = context;
    demandRight(requester, "update", record.namespace, id);
    if (!isHolder({ record }, requester)) {
      throw new MeshError("PERMISSION_DENIED", `The pin is reserved by ${record.holder.userName}`, {
        reason: "PIN_RESERVED",
      });
    }
    if (record.state !== "granted" || record.token !== token) {
      throw new MeshError("ABORTED", "This token is not valid any more: the reservation has a new one", {
        reason: "STALE_TOKEN",
      });
    }
    if (!isDriven(record.mode)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${record.resource} cannot be written: its mode is ${record.mode.kind}`,
      );
    }
    const isStopped = settings.stops().length > 0 || stopsIn(documents.node(node)).length > 0;
    if (isStopped && !isOffValue(record, value)) {
      // Otherwise the pin would be driven after the stop is cleared.
      throw new MeshError("FAILED_PRECONDITION", "Outputs are stopped. Clear the emergency stop first", {
        manual: "guides/pins#emergency-stop",
        reason: "EMERGENCY_STOP",
      });
    }
    const retryAfterMs = this.#rate.take(id, clock.monotonic());
    // The owner checks the deadline against its own clock.
    const nowMs = now(node);
    if (retryAfterMs > 0) {
      const message = "Too many values are queued for nodes that are down: try again later";
      if (!isOffValue(record, value)) throw new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs });
      // Off is never refused, but a repeat is only stored once the waiting one has used up half of the time.
      const pending = this.pendingOf(id, node);
      const isWaiting = pending?.token === token && isOffValue(record, pending.value);
      if (isWaiting && Date.parse(pending.applyBefore) >= nowMs + applyWithinMs / 2) return record;
    }
    const applyBefore = new Date(nowMs + applyWithinMs).toISOString();
    // A write that another node has delivered during the wait is the newer one.
    const writtenAt = new Date(nowMs - waitedMs).toISOString();
    const unsigned = { id, node, token, value, writtenAt, applyBefore };
    const aheadByMs = Math.max(nowMs - now(), 0);
    const validForMs = Math.min(applyWithinMs + aheadByMs + SIGNED_LONGER_MS, MOST_SIGNED_MS);
    const signature = await context.signIntent(desiredDigest(unsigned), validForMs);
    await documents.mesh.transact((transaction) => {
      // Purge expired writes whose owners never returned; nothing else would remove them.
      for (const { id: other, applyBefore: until } of transaction.all(desiredCollection)) {
        if (Date.parse(until) <= nowMs) transaction.delete(desiredCollection, other);
      }
      transaction.put(desiredCollection, id, { ...unsigned, signature });
    });
    // An expired write is not shown as pending, so a success would look as if the pin had been driven.
    if (now(node) >= nowMs + applyWithinMs) {
      throw new MeshError(
        "DEADLINE_EXCEEDED",
        "The node is not responding, and the value expired while it was being saved",
      );
    }
    return record;
  }
}
