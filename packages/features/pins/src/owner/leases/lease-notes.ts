import { SingleTimer } from "@pi-controller/runtime";
import type { BaseParts } from "../base-parts.ts";
import type { Expiry } from "./expiry.ts";
import type { LeaseFile, Leases } from "./lease-file.ts";
import { ulidOf } from "./lease-terms.ts";

/** How long the file may lag behind grants: under many grants and releases it is written four times a second. */
const NOTED_WITHIN_MS = 250;
/** Each takes about 1 kB of the file's reserved space. */
const MAX_CLEARINGS = 32;

interface Parts extends Pick<BaseParts, "clock" | "onError"> {
  readonly leases: LeaseFile;
  readonly expiry: Expiry;
}

export interface LeaseNotes {
  /** For renewals, which are in the file when this resolves. Never throws. */
  now(): Promise<void>;
  /** For grants, whose record on disk has the initial deadline until the file catches up. */
  soon(): void;
  cancel(): void;
}

/** Updates the expiry timer and the lease file when lease deadlines change. */
export function leaseNotes({ leases, expiry, clock, onError }: Parts): LeaseNotes {
  const timer = new SingleTimer(clock, () => void now());

  async function now(): Promise<void> {
    expiry.look();
    timer.cancel();
    try {
      await leases.save();
    } catch (error) {
      onError(error, "Failed to save lease expiry times: a restart may end leases early");
    }
  }

  function soon(): void {
    expiry.look();
    timer.ensure(NOTED_WITHIN_MS);
  }

  return { now, soon, cancel: () => timer.cancel() };
}

/** The current lease deadlines, changed modes, stops and refused changes, for the lease file. */
export function leaseSnapshot({ registry, settings, stops, machineTime, trustedNow }: BaseParts): Leases {
  const leases = registry.all().flatMap(({ id, phase, endsAtMs, ttlMs }) => {
    const stands = phase === "held" || phase === "setting-up";
    return stands && endsAtMs !== null && ttlMs !== null ? [[ulidOf(id), { endsAtMs, ttlMs }] as const] : [];
  });
  const changed = registry.all().filter(({ hasChangedMode }) => hasChangedMode);
  const behind = registry.all().filter(({ isRecordBehind }) => isRecordBehind);
  return {
    bootId: machineTime.bootId,
    uptimeMs: machineTime.uptimeMs(),
    wallMs: trustedNow(),
    leases: Object.fromEntries(leases),
    modes: Object.fromEntries(changed.map(({ id, record }) => [ulidOf(id), record.mode])),
    outputs: Object.fromEntries(behind.map(({ id, outputFields }) => [ulidOf(id), outputFields])),
    ended: behind.filter(({ phase }) => phase === "ended").map(({ id }) => ulidOf(id)),
    offPulls: [...registry.offPulls],
    withdrawnStops: stops.withdrawn(),
    clearings: settings.earlyClearings().slice(-MAX_CLEARINGS),
    lastStopMs: stops.lastStopMs,
    stops: stops.standing(),
  };
}
