import type { ReservationId } from "@pi-controller/hardware/schemas";
import type { CallOrigin } from "@pi-controller/procedures";
import type { SerialQueue } from "@pi-controller/runtime";
import { fieldError, MeshError } from "@pi-controller/schema";
import { ownerQueue } from "../owner-queue.ts";
import type { OwnerParts } from "../parts.ts";
import type { PinOwner } from "../pin-owner.ts";
import type { Reservation } from "../reservation.ts";
import { guarded } from "./guard.ts";

/** For requests that have already been admitted. */
export type BusAccess = Pick<PinOwner, "i2c" | "spi" | "scan">;

/**
 * Transactions with bus devices. Each bus has its own queue, so that the lease is checked when a transaction runs, not
 * when it arrives.
 */
export function busAccess({ hardware, calls, registry, stops, machineTime }: OwnerParts): BusAccess {
  const queues = new Map<string, SerialQueue>();
  /** Buses whose last call is still outstanding, even if its caller has timed out. */
  const busy = new Set<string>();

  /** @param call the driver call, made when it reaches the head of the queue */
  function inTurn<T>(bus: string, call: () => Promise<T>): Promise<T> {
    let queue = queues.get(bus);
    if (queue === undefined) {
      queue = ownerQueue();
      queues.set(bus, queue);
    }
    return queue.run(async () => {
      // The driver would run it whenever the bus recovers, possibly after the lease has ended.
      if (busy.has(bus)) throw new MeshError("UNAVAILABLE", `${bus} is not responding`);
      const answer = call();
      busy.add(bus);
      const ended = () => void busy.delete(bus);
      answer.then(ended, ended);
      return calls.answered(answer);
    });
  }

  function check(
    id: ReservationId,
    token: string,
    kind: "i2c" | "spi",
    writes: boolean,
    { requester }: CallOrigin,
  ): Reservation {
    const nowMs = machineTime.uptimeMs();
    const found = guarded(registry, id, token, requester, nowMs);
    if (found instanceof MeshError) throw found;
    if (found.record.mode.kind !== kind) {
      const message = `must be the reservation of a device on ${kind}, not of ${found.record.resource}`;
      throw fieldError("Invalid id", "id", message);
    }
    const refusal = writes ? stops.refusal() : undefined;
    if (refusal !== undefined) throw refusal;
    found.lastWriteMs = nowMs;
    return found;
  }

  return {
    /** Register reads are still allowed during an emergency stop. */
    async i2c(id, transaction, context) {
      const { token, operations } = transaction;
      const writes = operations.some(({ op }) => op === "write" || op === "write-register");
      const { bus, address } = i2cDeviceOf(check(id, token, "i2c", writes, context));
      const results = await inTurn(`i2c-${bus}`, () => {
        check(id, token, "i2c", writes, context);
        return hardware.i2c.transact(bus, address, operations);
      });
      return { results: results.map((bytes) => bytes && [...bytes]) };
    },

    /** Any transfer could change a device's state, so none is allowed during an emergency stop. */
    async spi(id, transaction, context) {
      const { token, transfers, ...settings } = transaction;
      const device = check(id, token, "spi", true, context).record.resource.replace("spi-", "");
      const results = await inTurn(`spi-${device}`, () => {
        check(id, token, "spi", true, context);
        const bytes = transfers.map((transfer) => transfer.bytes);
        return hardware.spi.transact(device, settings, bytes);
      });
      return { results: results.map((read) => [...read]) };
    },

    /** The caller is already authorised. */
    async scan(bus) {
      if (!hardware.i2c.buses().includes(bus)) {
        throw new MeshError("NOT_FOUND", `This node has no I2C bus ${bus}`);
      }
      return inTurn(`i2c-${bus}`, () => hardware.i2c.scan(bus));
    },
  };
}

/** Parses a resource such as `i2c-1:0x48`. */
function i2cDeviceOf({ record }: Reservation): { readonly bus: number; readonly address: number } {
  const [bus = "", address = ""] = record.resource.slice("i2c-".length).split(":");
  return { bus: Number(bus), address: Number(address) };
}
