import {
  type BusResult,
  type EmergencyStop,
  type FencingToken,
  gpioViewSchema,
  type I2cTransaction,
  type NodeGpio,
  observedSchema,
  type ReservationId,
  type ReservationRequest,
  reservationIdSchema,
  reservationRecordSchema,
  type SpiTransaction,
} from "@pi-controller/hardware/schemas";
import type { CallOrigin } from "@pi-controller/procedures";
import { errorCodeSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { Renewal, Renewed, Transfer } from "../contract/schemas/reservations.ts";
import type { StopRequest } from "../contract/schemas/safety.ts";
import { gpioBatchSchema } from "../contract/schemas/writes.ts";

/** One of its reservations as the owner tells it. */
export const ownedReservationSchema = z.object({
  record: reservationRecordSchema,
  ...gpioViewSchema.pick({ gpio: true, position: true, remainingMs: true }).shape,
  observed: observedSchema,
  /** By the owner's wall clock. */
  asOf: timestampSchema,
});
export type OwnedReservation = z.infer<typeof ownedReservationSchema>;

export const pinWriteSchema = gpioBatchSchema.shape.writes.element;
export type PinWrite = z.infer<typeof pinWriteSchema>;

/** Of one write among several. */
export const writeResultSchema = z.union([
  z.object({ id: reservationIdSchema, observed: observedSchema }),
  z.object({
    id: reservationIdSchema,
    error: z.object({ code: errorCodeSchema, detail: z.string().max(2_048) }),
  }),
]);
export type WriteResult = z.infer<typeof writeResultSchema>;

export interface ReleaseOptions {
  readonly token: FencingToken | undefined;
  readonly force: boolean;
}

/** `NodeGpio` without what the asking peer knows itself. */
export type OwnGpio = Omit<NodeGpio, "node" | "nodeName" | "status" | "membership">;

/**
 * What a node does with its own pins. It alone grants, and checks every token at the call of the driver; who asks has
 * been authenticated, whether they may is checked in here. All of it throws MeshError: PERMISSION_DENIED; NOT_FOUND for a
 * reservation that is not, or not any more; ABORTED for a token that is not that of the grant that stands (the pin has
 * another holder, or the term is over); FAILED_PRECONDITION while an emergency stop stands, for what somebody else holds,
 * and where the hardware is not there; RESOURCE_EXHAUSTED for quotas and budgets; INVALID_ARGUMENT that names the field.
 */
export interface PinOwner {
  describe(): Promise<OwnGpio>;
  /** Those asked for that there are; all when none is named. Only those that the requester may get. */
  list(ids: readonly ReservationId[] | undefined, context: CallOrigin): Promise<readonly OwnedReservation[]>;
  /** On the disk before it resolves. @throws ALREADY_EXISTS when the resource is taken and waiting was not asked for */
  reserve(request: Omit<ReservationRequest, "node">, context: CallOrigin): Promise<OwnedReservation>;
  renew(id: ReservationId, renewal: Renewal, context: CallOrigin): Promise<Renewed>;
  transfer(id: ReservationId, transfer: Transfer, context: CallOrigin): Promise<OwnedReservation>;
  /** What is there no more is released: no error. */
  release(id: ReservationId, options: ReleaseOptions, context: CallOrigin): Promise<void>;
  /** Those that can be made are made, in one call of the driver as far as it goes. One result each, in their order. */
  write(writes: readonly PinWrite[], context: CallOrigin): Promise<readonly WriteResult[]>;
  i2c(id: ReservationId, transaction: I2cTransaction, context: CallOrigin): Promise<BusResult>;
  spi(id: ReservationId, transaction: SpiTransaction, context: CallOrigin): Promise<BusResult>;
  scan(bus: number, context: CallOrigin): Promise<readonly number[]>;
  /**
   * Leaves every output in its safe state, before anything else; latched, on the disk when it resolves.
   *
   * @param ofMesh set when all nodes stop: this record is put into the mesh document, where it may be already, instead
   *   of one of this node's own into its own. It needs the right for all nodes, and `by` has to be who asks
   */
  stop(request: StopRequest, context: CallOrigin, ofMesh?: EmergencyStop): Promise<readonly EmergencyStop[]>;
  /** Clears the stops of this node alone. Outputs stay safe until somebody writes again. */
  clear(ids: readonly string[] | undefined, context: CallOrigin): Promise<readonly EmergencyStop[]>;
}
