import type { CallContext } from "@pi-controller/procedures";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import type { ClusterNode, Grant, HeldPin, MeshPinsPort } from "../ports.ts";
import { type Situation, unreachable } from "./claim-status.ts";
import { type Claim, hasInitialValue, valueFor } from "./wanted.ts";

/** The error codes with which an owner refuses permanently, having changed nothing. */
const REFUSALS: ReadonlySet<ErrorCode> = new Set([
  "ALREADY_EXISTS",
  "FAILED_PRECONDITION",
  "INVALID_ARGUMENT",
  "NOT_FOUND",
  "OUT_OF_RANGE",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "UNIMPLEMENTED",
]);

export function isRefusal({ code }: MeshError): boolean {
  return REFUSALS.has(code);
}

/** Whether an owner's error means that the reservation has ended. */
export function isEnded(error: unknown): error is MeshError {
  return error instanceof MeshError && (error.code === "ABORTED" || error.code === "NOT_FOUND");
}

export interface DrivePinComponents {
  readonly pins: Pick<MeshPinsPort, "i2c" | "renew" | "write">;
  readonly context: () => CallContext;
  /** @throws if this peer is no longer the leader */
  readonly requireLeadership: () => void;
}

/**
 * Writes an object's spec to its pin, once for each change of the spec.
 *
 * @throws MeshError for which `isEnded` is true if the reservation has ended
 */
export async function drivePin(
  components: DrivePinComponents,
  claim: Claim,
  { held, node: { kubeName, node } }: { readonly held: HeldPin; readonly node: ClusterNode },
): Promise<Situation> {
  const { context, requireLeadership, pins } = components;
  const { metadata, status = {} } = claim.object;
  const { record } = held;
  const isNew = status.reservation !== record.id;
  const isSet = !isNew && status.observedGeneration === metadata.generation;
  if (isSet) return { kind: "held", held, isSet, ...problemOf(held) };
  requireLeadership();
  try {
    if (record.ttlMs !== null && !isNew) await pins.renew(node, record, context());
    if (claim.kind === "I2CDevice") {
      return { kind: "held", held, isSet: true, answered: await answers(components, node, record) };
    }
    const value = valueFor(claim);
    const isThere = value === undefined || (isNew && hasInitialValue(held, value));
    const now = isThere ? held : { record, observed: await pins.write(node, record, value, context()) };
    return { kind: "held", held: now, isSet: true, ...problemOf(now) };
  } catch (error) {
    if (!(error instanceof MeshError) || isEnded(error)) throw error;
    const { code, message } = error;
    // The spec changes faster than the node can save it. The latest value is written a moment later.
    if (code === "RESOURCE_EXHAUSTED") return { kind: "held", held, isSet: false };
    if (!isRefusal(error)) return unreachable(kubeName, message);
    // Not retried: after an emergency stop, a user has to decide that the pin may be driven again.
    const reason = held.observed.stopped ? "Stopped" : "Refused";
    return { kind: "held", held, isSet: true, problem: { reason, message } };
  }
}

/** @returns whether the reservation is known to have ended */
export async function releasePin(
  {
    context,
    requireLeadership,
    pins,
  }: Omit<DrivePinComponents, "pins"> & { readonly pins: Pick<MeshPinsPort, "release"> },
  { node }: ClusterNode,
  grant: Grant,
): Promise<boolean> {
  requireLeadership();
  try {
    await pins.release(node, grant, context());
    return true;
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return isEnded(error);
  }
}

/** Probes a device that the cluster holds by reading one byte, as i2cdetect does. */
async function answers(
  { context, pins }: DrivePinComponents,
  node: string,
  record: HeldPin["record"],
): Promise<boolean> {
  try {
    await pins.i2c(node, record, [{ op: "read", length: 1 }], context());
    return true;
  } catch (error) {
    if (error instanceof MeshError && !isEnded(error)) return false;
    throw error;
  }
}

function problemOf({
  observed: { fault, stopped },
}: HeldPin): Pick<Extract<Situation, { kind: "held" }>, "problem"> {
  if (stopped) {
    const message =
      "An emergency stop put the pin in its safe state. Once it is cleared, change the spec (renewTime) to resume";
    return { problem: { reason: "Stopped", message } };
  }
  return fault === null ? {} : { problem: { reason: "HardwareFault", message: fault } };
}
