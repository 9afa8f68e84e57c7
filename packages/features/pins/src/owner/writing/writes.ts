import { canonicalJson } from "@pi-controller/document";
import { DEVICE_HOLDER, type GpioValue, isOffValue } from "@pi-controller/hardware/schemas";
import type { CallOrigin } from "@pi-controller/procedures";
import { RateLimiter } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { valueFits } from "../../ledger/validation.ts";
import type { OwnerParts } from "../parts.ts";
import type { PinWrite, WriteResult } from "../pin-owner.ts";
import { notSaved } from "../records/not-saved.ts";
import type { Reservation } from "../reservation.ts";
import { guarded } from "./guard.ts";
import { asHardwareError } from "./hardware-calls.ts";
import { type PinValue, pwmSetting } from "./pins.ts";

/** Each kept value is a write to the disk, and memory cards wear out. */
const KEPT_WRITES = { burst: 20, perSecond: 2, maxSenders: 1_024 };

type Parts = Pick<
  OwnerParts,
  "registry" | "stops" | "supervision" | "pins" | "records" | "machineTime" | "trustedNow"
>;

/** Writes to pins. Nothing is awaited between the token check and the driver call. */
export class Writes {
  readonly #parts: Parts;
  readonly #keptWrites = new RateLimiter(KEPT_WRITES);

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Implements `PinOwner.write`.
   *
   * @param writtenMs the original wall-clock time of deferred writes; no older value is driven after them
   */
  async write(
    writes: readonly PinWrite[],
    { requester }: CallOrigin,
    writtenMs = this.#parts.trustedNow(),
  ): Promise<readonly WriteResult[]> {
    const { registry, machineTime, pins, supervision } = this.#parts;
    const nowMs = machineTime.uptimeMs();
    const { halts } = this.#parts.stops;
    const values: PinValue[] = [];
    const admitted = writes.map(({ id, token, value }) => {
      const found = guarded(registry, id, token, requester, nowMs);
      if (found instanceof MeshError) return found;
      const refusal = this.#refusal(found, value, nowMs);
      // A holder refused by an emergency stop is still alive, so the write feeds the watchdog.
      if (refusal === undefined || refusal.code === "FAILED_PRECONDITION") found.lastWriteMs = nowMs;
      if (found.record.watchdogMs !== null) supervision.update(found);
      if (refusal !== undefined) return isOffAlready(found, value, refusal) ? found : refusal;
      found.valueOfMs = Math.max(found.valueOfMs, writtenMs);
      return values.push({ reservation: found, value }) - 1;
    });
    const errors = await pins.write(values);
    const kept: Promise<void>[] = [];
    const results = writes.map(({ id }, place): WriteResult => {
      const index = admitted[place] ?? 0;
      if (typeof index === "object" && !(index instanceof MeshError))
        return { id, observed: index.pin.observed() };
      const error = index instanceof MeshError ? index : errors[index];
      const driven = index instanceof MeshError ? undefined : values[index];
      if (error !== undefined || driven === undefined) return refused(id, error);
      const { pin, record } = driven.reservation;
      if (record.keep) {
        const failed = (problem: unknown) => {
          results[place] = refused(id, asHardwareError(problem));
        };
        kept.push(this.#keep(driven, halts).catch(failed));
      }
      return { id, observed: pin.observed() };
    });
    if (kept.length > 0) await Promise.all(kept);
    return results;
  }

  #refusal(reservation: Reservation, value: GpioValue, nowMs: number): MeshError | undefined {
    const { record, id, isChangingMode } = reservation;
    if (isChangingMode)
      return new MeshError("UNAVAILABLE", `The mode of ${record.resource} is being changed`);
    const refusal =
      valueFits(record.mode, value) ??
      this.#parts.stops.refusal() ??
      this.#parts.supervision.refusal(reservation);
    if (refusal !== undefined || !record.keep || isSame(keptValue(reservation, value), record.desired)) {
      return refusal;
    }
    const retryAfterMs = this.#keptWrites.take(id, nowMs);
    if (retryAfterMs === 0 || switchesOff(reservation, value)) return undefined;
    return new MeshError(
      "RESOURCE_EXHAUSTED",
      "Too many writes for a reservation with keep: true, which saves each value to the memory card: use keep: false for fast changes",
      { retryAfterMs },
    );
  }

  /** A kept value is acknowledged only once it is on disk. */
  async #keep({ reservation, value: asked }: PinValue, haltsBefore: number): Promise<void> {
    const { records, stops } = this.#parts;
    // A stop discards kept values, even if it is already cleared. A pause does not.
    if (stops.current !== undefined || (stops.halts !== haltsBefore && !stops.isPaused)) return;
    const value = keptValue(reservation, asked);
    reservation.kept = value;
    // Skip only if no write is in flight: after a crash, its older value would be restored instead of this one.
    const isSettled = reservation.keeping === 0 && !reservation.isRecordBehind;
    if (isSettled && isSame(value, reservation.record.desired)) return;
    reservation.keeping++;
    try {
      // Store the last driven value, whichever write reaches the disk first.
      await records.change([reservation], (record) => ({
        ...record,
        desired: reservation.kept,
        desiredAt: new Date(reservation.valueOfMs).toISOString(),
      }));
    } catch (error) {
      throw notSaved(`${reservation.record.resource} has the new value`, error);
    } finally {
      reservation.keeping--;
    }
  }
}

/**
 * Whether the emergency stop that refuses a write has already done what it asks for. The pin then stays in its safe state.
 * Devices answer such commands themselves, and need the refusal to tell when the stop ends.
 */
function isOffAlready({ pin, record }: Reservation, value: GpioValue, refusal: MeshError): boolean {
  if (refusal.details.reason !== "EMERGENCY_STOP" || record.holder.userName === DEVICE_HOLDER) return false;
  return pin.isStopped && pin.fault === null && isOffValue(record, value);
}

/**
 * Such writes save no more values than the limited ones that switch the output on. So a new frequency for a signal that is off
 * already does not count.
 */
function switchesOff({ pin: { asked }, record }: Reservation, value: GpioValue): boolean {
  if (!isOffValue(record, value)) return false;
  if ("level" in value || asked === null || !isOffValue(record, asked)) return true;
  return (value.frequencyHz ?? asked.frequencyHz) === asked.frequencyHz;
}

/** The complete value needed to restore the output after a restart. */
function keptValue({ record: { mode }, pin }: Reservation, value: GpioValue): GpioValue {
  if (mode.kind !== "pwm") return value;
  const { dutyCycle, frequencyHz } = pwmSetting(mode, pin.asked ?? mode, value);
  return { dutyCycle, frequencyHz };
}

function isSame(one: GpioValue, other: GpioValue | null): boolean {
  return canonicalJson(one) === canonicalJson(other);
}

function refused(id: string, error: MeshError | undefined): WriteResult {
  return {
    id,
    error: {
      code: error?.code ?? "INTERNAL",
      reason: error?.details.reason,
      detail: error?.message ?? "The pin was not driven",
    },
  };
}
