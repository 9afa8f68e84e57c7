import type { ReadonlyDocument } from "@pi-controller/document";
import { type Founder, firstEdit } from "@pi-controller/feature/resources";
import {
  DEVICE_HOLDER,
  emergencyStopSchema,
  holderSchema,
  isDriven,
  reservationRequestSchema,
} from "@pi-controller/hardware/schemas";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { reservationsCollection } from "../collections.ts";
import { pinPolicy, pinQuotas } from "../contract/safety.ts";
import { gpioPolicySchema, gpioQuotaSchema } from "../contract/schemas/safety.ts";

/** The request that gives a holder their reservation back. */
export const savedReservationSchema = z.object({
  ...reservationRequestSchema.omit({ waitMs: true, preempt: true }).shape,
  holder: holderSchema,
});
export type SavedReservation = z.infer<typeof savedReservationSchema>;

/** Reservations with a lease are left out: they will have expired by the time of a recovery. */
export function lastingReservations(document: ReadonlyDocument, node: NodeId): SavedReservation[] {
  return (
    document
      .collection(reservationsCollection)
      .all()
      .filter(
        ({ onlyInBoot, state, ttlMs }) => state === "granted" && ttlMs === null && onlyInBoot === undefined,
      )
      // Devices are saved by themselves, and reserve their pins again.
      .filter(({ holder }) => holder.userName !== DEVICE_HOLDER)
      // An output that was turned into an input still has `keep`, which a new input may not ask for.
      .map((record) => ({ ...record, node, keep: record.keep && isDriven(record.mode) }))
  );
}

export const savedStopsSchema = z.array(
  z.object({
    /** Null for a stop of the whole mesh. */
    node: z.object({ id: nodeIdSchema, name: z.string() }).nullable(),
    reason: emergencyStopSchema.shape.reason,
  }),
);
export type SavedStops = z.infer<typeof savedStopsSchema>;

const savedPinsSchema = z.object({
  quotas: z.array(gpioQuotaSchema),
  policy: gpioPolicySchema,
  reservations: z.array(savedReservationSchema),
});

/**
 * Validates the pin data of a backup, and signs its quotas and policy for the mesh that is being founded from it.
 *
 * @returns undefined if the data is invalid
 */
export function preparePinRestore(
  backup: unknown,
  founder: Founder,
): { readonly settings: object[]; readonly reservations: SavedReservation[] } | undefined {
  const { data } = savedPinsSchema.safeParse(backup);
  if (data === undefined) return undefined;
  const quotas = data.quotas.map((quota) => firstEdit(pinQuotas, quota, founder));
  return {
    settings: [firstEdit(pinPolicy, data.policy, founder), ...quotas],
    reservations: data.reservations,
  };
}
