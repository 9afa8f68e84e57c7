import {
  type Amendment,
  type BusResult,
  type EmergencyStop,
  emergencyStopSchema,
  type FencingToken,
  gpioViewSchema,
  type I2cTransaction,
  type NodeGpio,
  type Observed,
  observedSchema,
  type ReservationId,
  reservationIdSchema,
  reservationRecordSchema,
  type SpiTransaction,
} from "@pi-controller/hardware/schemas";
import type { CallOrigin } from "@pi-controller/procedures";
import { errorCodeSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { ModeChange, Renewal, Renewed, Transfer } from "../contract/schemas/reservations.ts";
import type { StopRequest } from "../contract/schemas/safety.ts";
import { gpioBatchSchema } from "../contract/schemas/writes.ts";
import type { OwnRequest } from "./granting/own-request.ts";

/** A reservation as its owner reports it. */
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

/** The result of one write in a batch. */
export const writeResultSchema = z.union([
  z.object({ id: reservationIdSchema, observed: observedSchema }),
  z.object({
    id: reservationIdSchema,
    error: z.object({
      code: errorCodeSchema,
      reason: z.string().max(64).optional(),
      detail: z.string().max(2_048),
    }),
  }),
]);
export type WriteResult = z.infer<typeof writeResultSchema>;

export interface NewName {
  readonly name: string;
  readonly token: FencingToken;
}

export interface AmendmentRequest {
  readonly id: ReservationId;
  readonly token: FencingToken;
  readonly amendment: Amendment;
}

export interface OwnTransfer extends Transfer {
  /** Takes it from another user, which needs the right to revoke it. */
  readonly force?: boolean | undefined;
}

export interface ReleaseOptions {
  readonly token: FencingToken | undefined;
  readonly force: boolean;
}

/** `NodeGpio` without the fields that the calling peer fills in. */
export type OwnGpio = Omit<NodeGpio, "node" | "nodeName" | "status" | "membership">;

/**
 * Controls this node's pins. Only the owner grants them, and it checks the token of every write right before the driver call.
 * Callers are already authenticated; their rights are checked here.
 *
 * Every method throws MeshError: PERMISSION_DENIED; NOT_FOUND for an unknown or ended reservation; ABORTED for a stale token;
 * FAILED_PRECONDITION during an emergency stop, for another holder's reservation, or for missing hardware; RESOURCE_EXHAUSTED
 * for quotas and budgets; INVALID_ARGUMENT naming the field.
 */
export interface PinOwner {
  /** @param levels the lines to read, if they are free */
  describe(levels?: readonly number[]): Promise<OwnGpio>;
  /** Returns the existing reservations among `ids`, or all without `ids`. Those that the caller may not get are left out. */
  list(ids: readonly ReservationId[] | undefined, context: CallOrigin): Promise<readonly OwnedReservation[]>;
  /**
   * The reservation is on disk before this resolves.
   *
   * @throws ALREADY_EXISTS if the resource is taken and the request does not wait
   */
  reserve(request: OwnRequest, context: CallOrigin): Promise<OwnedReservation>;
  renew(id: ReservationId, renewal: Renewal, context: CallOrigin): Promise<Renewed>;
  /** Keeps the token and the lease. If it throws, the old mode remains. @throws ALREADY_EXISTS if the PWM channel is taken */
  setMode(id: ReservationId, change: ModeChange, context: CallOrigin): Promise<OwnedReservation>;
  /**
   * Changes a reservation's settings without changing the level on its wire: a new polarity inverts its value. The lease and the
   * watchdog start again. If it throws, the old settings remain.
   */
  amend(request: AmendmentRequest, context: CallOrigin): Promise<OwnedReservation>;
  transfer(id: ReservationId, transfer: OwnTransfer, context: CallOrigin): Promise<OwnedReservation>;
  /** Changes only its name, for a device that is renamed. */
  rename(id: ReservationId, to: NewName, context: CallOrigin): Promise<void>;
  /** Puts a pin or device into its `onExpire` state until the next write, for a holder whose program has ended. */
  makeSafe(id: ReservationId, token: FencingToken, context: CallOrigin): Promise<void>;
  /** Turns `keep` off, and discards the kept value. The pin stays as it is. */
  stopKeeping(id: ReservationId, token: FencingToken, context: CallOrigin): Promise<void>;
  /** Succeeds if the reservation has already ended. */
  release(id: ReservationId, options: ReleaseOptions, context: CallOrigin): Promise<void>;
  /** Reads granted pins in one driver call. @returns their states, in order */
  read(ids: readonly ReservationId[], context: CallOrigin): Promise<readonly Observed[]>;
  /** Applies the valid writes, in one driver call where possible. @returns one result per write, in order */
  write(writes: readonly PinWrite[], context: CallOrigin): Promise<readonly WriteResult[]>;
  i2c(id: ReservationId, transaction: I2cTransaction, context: CallOrigin): Promise<BusResult>;
  spi(id: ReservationId, transaction: SpiTransaction, context: CallOrigin): Promise<BusResult>;
  /** @param only probes just this address */
  scan(bus: number, context: CallOrigin, only?: number): Promise<readonly number[]>;
  /** Puts every output of this node in its safe state, and keeps it there. It waits at most a second for the disk. */
  stop(request: StopRequest, context: CallOrigin): Promise<StopAnswer>;
  /** Clears the named stops of this node, or else the caller's own. Outputs stay safe until the next write. */
  clear(ids: readonly string[] | undefined, context: CallOrigin): Promise<readonly EmergencyStop[]>;
}

export const stopOutcomeSchema = z.object({
  /** The resources that did not reach their safe state. */
  unsafe: z.array(z.string().max(64)).max(4_096),
  /** Whether the stop would survive a power cut. */
  isSaved: z.boolean(),
});
export type StopOutcome = z.infer<typeof stopOutcomeSchema>;

const stopProblemsSchema = stopOutcomeSchema.extend({
  /** Whether the stop is in a document, where other nodes see it. */
  isPublished: z.boolean(),
});
export type StopProblems = z.infer<typeof stopProblemsSchema>;

export const stopAnswerSchema = z.object({
  /** The node's own stops, without those of the mesh. */
  stops: z.array(emergencyStopSchema).max(1_024).readonly(),
  /** What went wrong in applying the new stop. */
  problems: stopProblemsSchema.optional(),
});
export type StopAnswer = z.infer<typeof stopAnswerSchema>;
