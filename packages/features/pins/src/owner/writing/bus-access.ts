import type { CallOrigin } from "@pi-controller/procedures";
import type { SerialQueue } from "@pi-controller/runtime";
import {
  type BusResult,
  fieldError,
  type I2cTransaction,
  MeshError,
  type ReservationId,
  type SpiTransaction,
} from "@pi-controller/schema";
import { ownerQueue } from "../owner-queue.ts";
import type { OwnerParts } from "../parts.ts";
import type { Reservation } from "../reservation.ts";
import { guarded } from "./guard.ts";

type Parts = Pick<OwnerParts, "hardware" | "calls" | "registry" | "stops" | "machineTime">;

/**
 * Transactions with devices on buses. Each bus has a line of its own here, so that the lease is looked at when the
 * turn has come, and not when the request came.
 */
export class BusAccess {
  readonly #parts: Parts;
  readonly #queues = new Map<string, SerialQueue>();
  /** Buses that have not answered what was asked of them last, however long nobody waits for it any more. */
  readonly #busy = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** As `PinOwner.i2c`. Under an emergency stop devices are still read by register. */
  async i2c(id: ReservationId, transaction: I2cTransaction, context: CallOrigin): Promise<BusResult> {
    const { hardware } = this.#parts;
    const { token, operations } = transaction;
    const writes = operations.some(({ op }) => op === "write" || op === "write-register");
    const { bus, address } = i2cDeviceOf(this.#check(id, token, "i2c", writes, context));
    const results = await this.#inTurn(`i2c-${bus}`, () => {
      this.#check(id, token, "i2c", writes, context);
      return hardware.i2c.transact(bus, address, operations);
    });
    return { results: results.map((bytes) => bytes && [...bytes]) };
  }

  /** As `PinOwner.spi`. Nobody knows what a transfer does to a device: none under an emergency stop. */
  async spi(id: ReservationId, transaction: SpiTransaction, context: CallOrigin): Promise<BusResult> {
    const { hardware } = this.#parts;
    const { token, transfers, ...settings } = transaction;
    const device = this.#check(id, token, "spi", true, context).record.resource.replace("spi-", "");
    const results = await this.#inTurn(`spi-${device}`, () => {
      this.#check(id, token, "spi", true, context);
      const bytes = transfers.map((transfer) => transfer.bytes);
      return hardware.spi.transact(device, settings, bytes);
    });
    return { results: results.map((read) => [...read]) };
  }

  /** As `PinOwner.scan`, for somebody who may. */
  async scan(bus: number): Promise<readonly number[]> {
    const { hardware } = this.#parts;
    if (!hardware.i2c.buses().includes(bus)) {
      throw new MeshError("NOT_FOUND", `This node has no I2C bus ${bus}`);
    }
    return this.#inTurn(`i2c-${bus}`, () => hardware.i2c.scan(bus));
  }

  /** @param call of the driver, made when the turn has come */
  #inTurn<T>(bus: string, call: () => Promise<T>): Promise<T> {
    let queue = this.#queues.get(bus);
    if (queue === undefined) {
      queue = ownerQueue();
      this.#queues.set(bus, queue);
    }
    return queue.run(async () => {
      // The driver would do it whenever the bus answers again, be the lease over by then or not.
      if (this.#busy.has(bus)) throw new MeshError("UNAVAILABLE", `${bus} is not responding`);
      const answer = call();
      this.#busy.add(bus);
      const ended = () => void this.#busy.delete(bus);
      answer.then(ended, ended);
      return this.#parts.calls.answered(answer);
    });
  }

  #check(
    id: ReservationId,
    token: string,
    kind: "i2c" | "spi",
    writes: boolean,
    { requester }: CallOrigin,
  ): Reservation {
    const { registry, stops, machineTime } = this.#parts;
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
}

/** @param reservation of a resource as `i2c-1:0x48` */
function i2cDeviceOf({ record }: Reservation): { readonly bus: number; readonly address: number } {
  const [bus = "", address = ""] = record.resource.slice("i2c-".length).split(":");
  return { bus: Number(bus), address: Number(address) };
}
