import { createHash } from "node:crypto";
import { canonicalJson, defineCollection, type ReadonlyDocument } from "@pi-controller/document";
import {
  type DesiredRecord,
  desiredRecordSchema,
  type EmergencyStop,
  emergencyStopSchema,
  type ReservationRecord,
  reservationRecordSchema,
} from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";
import { isIdOf } from "./reservation-id.ts";

/** A node's granted and queued reservations. They are in its own document, which only it writes. */
export const reservationsCollection = defineCollection({
  name: "gpio-reservations",
  backup: { part: "reservations" },
  schema: reservationRecordSchema,
});

/** The reservations in a node's document. A record whose id belongs to another node is ignored. */
export function reservationsIn(document: ReadonlyDocument, node: NodeId): readonly ReservationRecord[] {
  const records = document.collection(reservationsCollection).all();
  return records.filter(({ id }) => isIdOf(node, id));
}

/**
 * A node's own emergency stops, in its document. Each has its own record, so that clearing one never clears another that the
 * user has not seen.
 */
export const stopsCollection = defineCollection({
  name: "gpio-stops",
  backup: { part: "emergency-stops" },
  schema: emergencyStopSchema,
});

/**
 * The active stops in a document. A record whose key differs from its id is ignored: no peer writes one, and it could not be
 * cleared.
 */
export function stopsIn(document: ReadonlyDocument): readonly EmergencyStop[] {
  const stops = document.collection(stopsCollection);
  return stops.all().filter((stop) => stops.get(stop.id) === stop);
}

/** Deferred writes by reservation, in the mesh document. */
export const desiredCollection = defineCollection({
  name: "gpio-desired",
  backup: { omitted: "transient" },
  schema: desiredRecordSchema,
});

/**
 * The digest that a user signs for a deferred write. It covers the reservation, value and deadline, and the time of signing, so
 * that an older write cannot be replayed over a newer one.
 *
 * @returns SHA-256 as 64 hexadecimal digits
 */
export function desiredDigest(
  desired: Pick<DesiredRecord, "id" | "node" | "token" | "value" | "writtenAt" | "applyBefore">,
): string {
  const { id, node, token, value, writtenAt, applyBefore } = desired;
  const signed = canonicalJson({ id, node, token, value, writtenAt, applyBefore });
  return createHash("sha256").update(signed).digest("hex");
}
