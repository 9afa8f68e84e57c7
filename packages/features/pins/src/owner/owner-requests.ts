import { demand, Idempotency } from "@pi-controller/procedures";
import { MeshError, type Verb } from "@pi-controller/schema";
import { reserve } from "./granting/granting.ts";
import { release, renew, transfer } from "./leases/handover.ts";
import type { OwnerParts } from "./parts.ts";
import type { OwnedReservation, PinOwner, WriteResult } from "./pin-owner.ts";
import { describeOwn, type Look, viewOf } from "./reporting/views.ts";
import type { Reservation } from "./reservation.ts";
import type { EmergencyStops } from "./stopping/emergency-stops.ts";
import { busAccess } from "./writing/bus-access.ts";
import { demandRight } from "./writing/guard.ts";
import { asHardwareError } from "./writing/hardware-calls.ts";
import type { Writes } from "./writing/writes.ts";

interface RequestParts extends OwnerParts {
  readonly writes: Writes;
  readonly emergency: EmergencyStops;
  /** Nothing is granted or written before the ledger was rebuilt, nor after the stop. */
  readonly isReady: () => boolean;
}

/** What each request does is in the part that does it; here is who gets in, and when. */
export function ownerRequests(parts: RequestParts): PinOwner {
  const { hardware, registry, stops, limits, pins, queue, machineTime, clock } = parts;
  const { writes: writer, emergency, isReady } = parts;
  const idempotency = new Idempotency({ clock });
  const buses = busAccess(parts);

  function demandReady(): void {
    if (!isReady()) throw new MeshError("UNAVAILABLE", "The pins of this node are not ready yet");
  }

  /** A caller who is told that outputs are stopped can rely on it, even if the power fails in the next moment. */
  async function reliably<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } finally {
      if (stops.current !== undefined) await emergency.noted;
    }
  }

  async function look(reservations: readonly Reservation[]): Promise<Look> {
    try {
      return { levels: await pins.look(reservations), problem: undefined };
    } catch (error) {
      return { levels: new Map(), problem: asHardwareError(error) };
    }
  }

  function view(reservation: Reservation): OwnedReservation {
    return viewOf(registry, reservation, now());
  }

  function now(): { readonly uptimeMs: number; readonly asOf: string } {
    return { uptimeMs: machineTime.uptimeMs(), asOf: new Date(clock.now()).toISOString() };
  }

  return {
    async describe() {
      demandReady();
      const { boardMilliwatts } = limits;
      return describeOwn({ hardware, registry, stops: stops.all(), boardMilliwatts, asOf: now().asOf });
    },

    async list(ids, { requester }) {
      demandReady();
      const asked = ids === undefined ? registry.all() : ids.flatMap((id) => registry.get(id) ?? []);
      const shown = asked.filter(({ record: { id, namespace }, phase }) => {
        const may = (access: { verb: Verb; name?: string }) =>
          requester.refusal({ resource: "gpio", namespace, ...access }) === undefined;
        // It answers lists and looks at single ones alike.
        return phase !== "ended" && (may({ verb: "get", name: id }) || may({ verb: "list" }));
      });
      const seen = await look(shown);
      const at = now();
      return shown
        .map((reservation) => viewOf(registry, reservation, at, seen))
        .sort((one, other) => (one.record.id < other.record.id ? -1 : 1));
    },

    async reserve(request, context) {
      demandReady();
      demandRight(context.requester, "create", request.namespace);
      const reservation = await reliably(
        idempotency.once(context, { operation: "reserve", request }, () =>
          queue.run(() => reserve(parts, request, context)),
        ),
      );
      return view(reservation);
    },

    async renew(id, renewal, context) {
      demandReady();
      return idempotency.once(context, { operation: "renew", id, renewal }, () =>
        renew(parts, id, renewal, context),
      );
    },

    async transfer(id, terms, context) {
      demandReady();
      const request = { operation: "transfer", id, transfer: terms };
      const reservation = await idempotency.once(context, request, () =>
        queue.run(() => transfer(parts, id, terms, context)),
      );
      return view(reservation);
    },

    async release(id, options, context) {
      demandReady();
      await idempotency.once(context, { operation: "release", id, options }, () =>
        queue.run(() => release(parts, id, options, context)),
      );
    },

    async write(writes, context) {
      demandReady();
      const request = { operation: "write", writes };
      // A write that is refused now, as under an emergency stop, may pass when it is tried again.
      const isDone = (results: readonly WriteResult[]) => results.some((result) => !("error" in result));
      return reliably(idempotency.once(context, request, () => writer.write(writes, context), isDone));
    },

    async i2c(id, transaction, context) {
      demandReady();
      const request = { operation: "i2c", id, transaction };
      return reliably(idempotency.once(context, request, () => buses.i2c(id, transaction, context)));
    },

    async spi(id, transaction, context) {
      demandReady();
      const request = { operation: "spi", id, transaction };
      return reliably(idempotency.once(context, request, () => buses.spi(id, transaction, context)));
    },

    async scan(bus, context) {
      demandReady();
      demand(context.requester, { verb: "create", resource: "gpio", namespace: { any: true } });
      return buses.scan(bus, context);
    },

    /**
     * Not behind the queue, nor refused before the ledger is there: it has to work when nothing else does. Nor is it ever
     * one that was done before: a stop under the same idempotency key may have been cleared since.
     */
    async stop(request, context, ofMesh) {
      await emergency.set(request, context, ofMesh);
      return stops.of("node");
    },

    async clear(ids, context) {
      demandReady();
      await idempotency.once(context, { operation: "clear", ids }, () => emergency.clear(ids, context));
      return stops.of("node");
    },
  };
}
