import type { Clock, Timer } from "@pi-controller/runtime";
import type { MachineTime } from "../components.ts";
import type { Registry } from "../registry.ts";
import type { StandingStops } from "../stopping/standing-stops.ts";
import type { Expiry } from "./expiry.ts";
import type { LeaseFile, Leases } from "./lease-file.ts";
import { ulidOf } from "./lease-terms.ts";

/** How long the file may lag behind grants: under many grants and releases it is written four times a second. */
const NOTED_WITHIN_MS = 250;

export interface LeaseNotesComponents {
  readonly leases: Pick<LeaseFile, "save">;
  readonly expiry: Pick<Expiry, "look">;
  readonly clock: Pick<Clock, "setTimer">;
  readonly onError: (error: unknown, what: string) => void;
}

/** Has the timer of ends and the lease file follow when ends of leases have changed. */
export class LeaseNotes {
  readonly #components: LeaseNotesComponents;
  #timer: Timer | undefined;

  constructor(components: LeaseNotesComponents) {
    this.#components = components;
  }

  /** For what is renewed: it is in the file when this resolves. Never throws. */
  async now(): Promise<void> {
    this.#components.expiry.look();
    this.cancel();
    try {
      await this.#components.leases.save();
    } catch (error) {
      this.#components.onError(error, "Could not note when leases end: a restart may end them early");
    }
  }

  /** For what is granted: the record on the disk says its first end, until the file does. */
  soon(): void {
    this.#components.expiry.look();
    this.#timer ??= this.#components.clock.setTimer(() => void this.now(), NOTED_WITHIN_MS);
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

/** The ends of all leases, and the stops, as they are now: for the lease file. */
export function leaseSnapshot(
  registry: Registry,
  stops: StandingStops,
  machineTime: MachineTime,
  trustedNow: () => number,
): Leases {
  const leases = registry.all().flatMap(({ id, phase, endsAtMs, ttlMs }) => {
    const stands = phase === "held" || phase === "setting-up";
    return stands && endsAtMs !== null && ttlMs !== null ? [[ulidOf(id), { endsAtMs, ttlMs }] as const] : [];
  });
  return {
    bootId: machineTime.bootId,
    uptimeMs: machineTime.uptimeMs(),
    wallMs: trustedNow(),
    leases: Object.fromEntries(leases),
    stops: stops.standing(),
  };
}
