import type { CallOrigin } from "@pi-controller/procedures";
import { requestKeyOf } from "@pi-controller/procedures";
import {
  fieldError,
  MeshError,
  type Renewal,
  type Renewed,
  type ReservationId,
  type Transfer,
} from "@pi-controller/schema";
import type { GpioEvents } from "../components.ts";
import type { Tokens } from "../granting/tokens.ts";
import type { Records } from "../records/records.ts";
import type { Registry } from "../registry.ts";
import { eventDataOf } from "../reporting/event-data.ts";
import type { Reservation } from "../reservation.ts";
import { guarded } from "../writing/guard.ts";
import { uptimeEndIn } from "./lease-terms.ts";
import type { MachineTime } from "./machine-time.ts";

export interface HandoverComponents {
  readonly registry: Registry;
  readonly records: Records;
  readonly tokens: Tokens;
  readonly machineTime: MachineTime;
  readonly trustedNow: () => number;
  readonly knowsUser: (userName: string) => { readonly userId: string | null } | undefined;
  readonly events: GpioEvents;
  /** A term begins anew. @returns when it is noted down */
  readonly onRenewed: () => Promise<void>;
}

/** What its holder does with a lease: lets it go on, or gives it to somebody else. */
export class Handover {
  readonly #components: HandoverComponents;

  constructor(components: HandoverComponents) {
    this.#components = components;
  }

  /** As `PinOwner.renew`. It is in the lease file when it resolves, and nowhere else: no document, no sync. */
  async renew(id: ReservationId, { token, ttlMs }: Renewal, context: CallOrigin): Promise<Renewed> {
    const reservation = this.#guarded(id, token, context);
    if (reservation.endsAtMs === null || reservation.ttlMs === null) {
      if (ttlMs === undefined) return { id, token, remainingMs: null };
      const message = "must be left out: this reservation has no lease";
      throw fieldError("Invalid renewal: ttlMs", "ttlMs", message);
    }
    reservation.ttlMs = ttlMs ?? reservation.ttlMs;
    reservation.endsAtMs = this.#components.machineTime.uptimeMs() + reservation.ttlMs;
    await this.#components.onRenewed();
    return { id, token, remainingMs: reservation.ttlMs };
  }

  /** As `PinOwner.transfer`; in the queue of changes. The term begins anew with the new holder. */
  async transfer(id: ReservationId, transfer: Transfer, context: CallOrigin): Promise<Reservation> {
    const { records, tokens, machineTime, trustedNow, events, onRenewed } = this.#components;
    const requestKey = requestKeyOf(context);
    const repeated = this.#repeated(id, transfer, requestKey);
    if (repeated !== undefined) return repeated;
    const reservation = this.#guarded(id, transfer.token, context);
    const holder = this.#holder(transfer.to);
    const from = reservation.record.holder.userName;
    const token = tokens.next();
    const nowMs = trustedNow();
    const { ttlMs } = reservation;
    await records.change([reservation], (record) => ({
      ...record,
      holder,
      token,
      purpose: transfer.purpose ?? record.purpose,
      grantedAt: new Date(nowMs).toISOString(),
      ttlMs,
      expiresAt: ttlMs === null ? null : new Date(nowMs + ttlMs).toISOString(),
      ...uptimeEndIn(ttlMs, machineTime),
      requestKey,
    }));
    if (reservation.phase === "ended") {
      throw new MeshError("ABORTED", `The lease of ${reservation.record.resource} has expired`);
    }
    const uptimeMs = machineTime.uptimeMs();
    reservation.endsAtMs = ttlMs === null ? null : uptimeMs + ttlMs;
    reservation.lastWriteMs = uptimeMs;
    events.emit("gpio.reservation.transferred", { ...eventDataOf(reservation), from }, context.correlationId);
    await onRenewed();
    return reservation;
  }

  /** The same was asked for before a restart. */
  #repeated(id: ReservationId, { to }: Transfer, requestKey: string | null): Reservation | undefined {
    const found = this.#components.registry.get(id);
    if (requestKey === null || found === undefined || found.phase === "ended") return undefined;
    const { record } = found;
    return record.requestKey === requestKey && record.holder.userName === to ? found : undefined;
  }

  #holder(userName: string): { readonly userName: string; readonly userId: string | null } {
    const user = this.#components.knowsUser(userName);
    if (user !== undefined) return { userName, userId: user.userId };
    throw fieldError("Invalid transfer: to", "to", "must be the name of an existing user");
  }

  #guarded(id: ReservationId, token: string, { requester }: CallOrigin): Reservation {
    const { registry, machineTime } = this.#components;
    const found = guarded(registry, id, token, requester, machineTime.uptimeMs());
    if (found instanceof MeshError) throw found;
    return found;
  }
}
