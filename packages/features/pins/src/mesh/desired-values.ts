import {
  type GpioView,
  isDriven,
  type ReservationId,
  type ReservationRecord,
} from "@pi-controller/hardware/schemas";
import type { CallContext } from "@pi-controller/procedures";
import { RateLimiter } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { desiredCollection, desiredDigest, reservationsCollection } from "../collections.ts";
import type { GpioWrite } from "../contract/schemas/writes.ts";
import { demandRight, isHolder } from "../owner/writing/guard.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

type Components = Pick<GpioUseCaseComponents, "documents" | "now" | "clock">;

/** The owner's clock may be ahead of ours; what it goes by is `applyBefore`. */
const SIGNED_LONGER_MS = 60_000;
/** For each reservation: each one is a write to the memory cards of all nodes. */
const RATE = { perSecond: 0.5, burst: 20, maxSenders: 1_024 };
const MOST_SIGNED_MS = 7 * 24 * 3_600_000;

/** Values that wait in the mesh document for owners that are away. */
export class DesiredValues {
  readonly #components: Components;
  readonly #rate = new RateLimiter(RATE);

  constructor(components: Components) {
    this.#components = components;
  }

  /**
   * What waits for the owner of a reservation, as views show it; null: nothing. Who has put it there only the owner
   * finds out; what it will not even look at is not shown.
   */
  pendingOf(id: ReservationId, node: NodeId): GpioView["pending"] {
    const { documents, now } = this.#components;
    const record = documents.mesh.collection(desiredCollection).get(id);
    if (record === undefined || record.id !== id || record.node !== node) return null;
    if (Date.parse(record.applyBefore) <= now()) return null;
    const { token, value, writtenAt, applyBefore } = record;
    return { token, value, writtenAt, applyBefore };
  }

  /** Takes out what was left for an owner: something else was written since. Throws as `WritableDocument.transact`. */
  async withdraw(id: ReservationId, node: NodeId): Promise<void> {
    const { mesh } = this.#components.documents;
    const left = mesh.collection(desiredCollection).get(id);
    if (left?.id !== id || left.node !== node) return;
    await mesh.transact((transaction) => {
      // One that was left meanwhile stays.
      const isSame = transaction.get(desiredCollection, id)?.signature === left.signature;
      if (isSame) transaction.delete(desiredCollection, id);
    });
  }

  /**
   * Leaves a value for an owner that is away; one that was left before it is replaced. On this disk when it resolves.
   * Whether it is good is the owner's to say: what is refused here is what the owner would refuse by what it wrote
   * down last.
   *
   * @returns the reservation as its owner wrote it down
   * @throws MeshError NOT_FOUND, PERMISSION_DENIED, ABORTED (another token), FAILED_PRECONDITION (nothing to drive),
   *   RESOURCE_EXHAUSTED (too many in a short time), and as `CallContext.signIntent`
   */
  async leave(
    id: ReservationId,
    node: NodeId,
    { token, value }: GpioWrite,
    applyWithinMs: number,
    context: CallContext,
  ): Promise<ReservationRecord> {
    const { documents, now, clock } = this.#components;
    const record = documents.node(node).collection(reservationsCollection).get(id);
    if (record === undefined) {
      throw new MeshError("NOT_FOUND", "The node is unreachable, and the reservation is not known here");
    }
    const { requester } = context;
    demandRight(requester, "update", record.namespace, id);
    if (!isHolder({ record }, requester)) {
      throw new MeshError("PERMISSION_DENIED", `The pin is reserved by ${record.holder.userName}`);
    }
    if (record.state !== "granted" || record.token !== token) {
      throw new MeshError("ABORTED", "This token is not valid any more: the reservation has a new one");
    }
    if (!isDriven(record.mode)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${record.resource} cannot be written: its mode is ${record.mode.kind}`,
      );
    }
    const retryAfterMs = this.#rate.take(id, clock.monotonic());
    if (retryAfterMs > 0) {
      const message = "Too many values are waiting for offline nodes: try again later";
      throw new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs });
    }
    // The owner judges it by its own clock.
    const nowMs = now(node);
    const applyBefore = new Date(nowMs + applyWithinMs).toISOString();
    const writtenAt = new Date(nowMs).toISOString();
    const unsigned = { id, node, token, value, writtenAt, applyBefore };
    const aheadByMs = Math.max(nowMs - now(), 0);
    const validForMs = Math.min(applyWithinMs + aheadByMs + SIGNED_LONGER_MS, MOST_SIGNED_MS);
    const signature = await context.signIntent(desiredDigest(unsigned), validForMs);
    await documents.mesh.transact((transaction) => {
      // What no owner came back for in time: nobody else would ever take it out.
      for (const { id: other, applyBefore: until } of transaction.all(desiredCollection)) {
        if (Date.parse(until) <= nowMs) transaction.delete(desiredCollection, other);
      }
      transaction.put(desiredCollection, id, { ...unsigned, signature });
    });
    return record;
  }
}
