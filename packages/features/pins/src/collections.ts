import { createHash } from "node:crypto";
import { canonicalJson, defineCollection, type ReadonlyDocument } from "@pi-controller/document";
import {
  type DesiredRecord,
  desiredRecordSchema,
  type EmergencyStop,
  emergencyStopSchema,
  gpioPolicySchema,
  gpioQuotaSchema,
  type ReservationRecord,
  reservationRecordSchema,
} from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";
import { isIdOf } from "./reservation-id.ts";

/** What a node granted and keeps in line: in its own document, written by it alone. */
export const reservationsCollection = defineCollection({
  name: "gpio-reservations",
  schema: reservationRecordSchema,
});

/** What a node wrote down in its own document; a record with the id of another node's reservation does not count. */
export function reservationsIn(document: ReadonlyDocument, node: NodeId): readonly ReservationRecord[] {
  const records = document.collection(reservationsCollection).all();
  return records.filter(({ id }) => isIdOf(node, id));
}

/** Emergency stops: in the mesh document for all nodes, in a node's own for itself. One record each, so that
 * clearing one never clears another that was not seen. */
export const stopsCollection = defineCollection({ name: "gpio-stops", schema: emergencyStopSchema });

/**
 * The stops of a document that stand. One under another key than its own id is none: no peer of ours writes such, and
 * nobody could clear it.
 */
export function stopsIn(document: ReadonlyDocument): readonly EmergencyStop[] {
  const stops = document.collection(stopsCollection);
  return stops.all().filter((stop) => stops.get(stop.id) === stop);
}

/** Limits of tenants, in the mesh document, by namespace. */
export const quotasCollection = defineCollection({ name: "gpio-quotas", schema: gpioQuotaSchema });

/** One record, `mesh`, in the mesh document. */
export const policyCollection = defineCollection({ name: "gpio-policy", schema: gpioPolicySchema });

/** Values for pins whose owner was away, in the mesh document, by reservation. */
export const desiredCollection = defineCollection({ name: "gpio-desired", schema: desiredRecordSchema });

/**
 * What a user signs who leaves a value for an owner that is away: exactly what is to be done, to what, until when; and
 * when they signed, so that nobody puts an older one in the place of a newer one.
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
