import type {
  BusResult,
  GpioView,
  I2cTransaction,
  NodeGpio,
  ReservationId,
  ReservationRequest,
  SpiTransaction,
} from "@pi-controller/hardware/schemas";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { watchPins } from "./contract/index.ts";
import type {
  GpioPage,
  GpioQuery,
  ModeChange,
  ReleaseQuery,
  Renewal,
  Renewed,
  Transfer,
} from "./contract/schemas/reservations.ts";
import type { StopList, StopRequest } from "./contract/schemas/safety.ts";
import type { GpioBatch, GpioBatchResult, GpioWrite, I2cScan } from "./contract/schemas/writes.ts";
import type { ChangeBatch } from "./owner/reporting/change-ring.ts";

export type ChangeQuery = z.infer<typeof watchPins.input>;

/**
 * Operations on the pins of any node. A request for another node's pin is sent to its owner once, within the caller's deadline.
 *
 * Methods throw as `PinOwner` does, UNAVAILABLE if the owner is unreachable, and DEADLINE_EXCEEDED if it does not answer in
 * time. The change may then have been made, so retry with the same idempotency key.
 */
export interface GpioUseCases {
  /** Lists the reservations in all nodes' documents, with the observed state from those owners that are reachable. */
  list(query: GpioQuery, context: CallContext): Promise<GpioPage>;
  get(id: ReservationId, context: CallContext): Promise<GpioView>;
  /** @returns a reservation that is `granted` or `waiting` */
  reserve(request: ReservationRequest, context: CallContext): Promise<GpioView>;
  /** @returns the reservation, with `pending` set if the write was deferred until the owner returns */
  write(id: ReservationId, write: GpioWrite, context: CallContext): Promise<GpioView>;
  batch(batch: GpioBatch, context: CallContext): Promise<GpioBatchResult>;
  /** Whether a write switches its output off, as far as this node knows the reservation. */
  readonly turnsOff: (write: Pick<GpioBatch["writes"][number], "id" | "value">) => boolean;
  renew(id: ReservationId, renewal: Renewal, context: CallContext): Promise<Renewed>;
  setMode(id: ReservationId, change: ModeChange, context: CallContext): Promise<GpioView>;
  transfer(id: ReservationId, transfer: Transfer, context: CallContext): Promise<GpioView>;
  release(id: ReservationId, options: ReleaseQuery, context: CallContext): Promise<void>;
  i2c(id: ReservationId, transaction: I2cTransaction, context: CallContext): Promise<BusResult>;
  spi(id: ReservationId, transaction: SpiTransaction, context: CallContext): Promise<BusResult>;
  scan(node: NodeId, bus: number, context: CallContext): Promise<I2cScan>;
  /** @param levels the free pins to read */
  node(node: NodeId, context: CallContext, levels?: readonly number[]): Promise<NodeGpio>;
  stops(context: CallContext): StopList;
  /** @param node null: all nodes */
  stop(node: NodeId | null, request: StopRequest, context: CallContext): Promise<StopList>;
  /** @param ids the stops to end; by default, the caller's own */
  clear(node: NodeId | null, context: CallContext, ids?: readonly string[]): Promise<StopList>;
  /** Polls for changes of this node's pins that match the query and that the caller may watch: see `watchPins`. */
  watch(query: ChangeQuery, context: CallContext): Promise<ChangeBatch>;
}
