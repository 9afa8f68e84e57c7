import type { KubeConnection } from "@pi-controller/kube";
import { type EventDetails, recordEvent } from "@pi-controller/kube/event";
import type { Service, Timer } from "@pi-controller/runtime";
import { attemptEach, Reconciler, type ReconcilerComponents } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { deviceLabel } from "./devices.ts";
import type { ClaimedDevice } from "./names.ts";
import { deviceTerms } from "./pin-config.ts";
import type { PreparedClaims } from "./prepared-claims.ts";
import { podsUsing, type ResourceClaim, wantedDevices } from "./resource-claim.ts";

/** The same delay as for objects such as GPIOPin: whoever took the pin wanted it. */
const AFTER_LOSS_MS = 30_000;

export interface TakenPinRestorerComponents extends ReconcilerComponents {
  readonly kube: Pick<KubeConnection, "create">;
  readonly claims: Pick<PreparedClaims, "lost" | "prepare">;
  /** The claims that pods of this node use, by uid. @throws KubeError */
  readonly live: () => Promise<ReadonlyMap<string, ResourceClaim>>;
  readonly isStopped: () => Promise<boolean>;
}

interface Loss {
  readonly sinceMs: number;
  /** The device is not given back; the pod's owner has to decide whether it may continue. */
  isFinal: boolean;
}

/** Notifies pods whose pins a user of the mesh has taken, and gives the pins back once they are free. */
export class TakenPinRestorer implements Service {
  readonly name = "taken pins";
  readonly #components: TakenPinRestorerComponents;
  readonly #pool: string;
  readonly #work: Reconciler;
  /** By claim and device. */
  readonly #losses = new Map<string, Loss>();
  #later: Timer | undefined;

  /** @param options.pool the pool of this node's devices */
  constructor(components: TakenPinRestorerComponents, options: { readonly pool: string }) {
    this.#components = components;
    this.#pool = options.pool;
    this.#work = new Reconciler(components, {
      pass: () => this.#lookAtAll(),
      failureMessage: "Could not check pins that were taken from pods; retrying",
      logLevel: "info",
      debounceMs: 0,
    });
  }

  async start(): Promise<void> {
    this.look();
  }

  async stop(): Promise<void> {
    this.#later?.cancel();
    this.#work.stop();
    await this.#work.settled();
  }

  /** Call this when a reservation begins or ends. */
  look(): void {
    this.#work.trigger();
  }

  async #lookAtAll(): Promise<void> {
    const { claims, clock, live } = this.#components;
    const lost = await claims.lost();
    const keys = new Set(lost.map(keyOf));
    for (const key of this.#losses.keys()) if (!keys.has(key)) this.#losses.delete(key);
    if (lost.every((device) => this.#losses.get(keyOf(device))?.isFinal === true)) return;
    const users = await live();
    await attemptEach(lost, async (device) => {
      const claim = users.get(device.claimUid);
      if (claim !== undefined) await this.#lookAt(device, claim);
    });
    const open = [...this.#losses.values()].filter(({ isFinal }) => !isFinal);
    const waitsMs = open.map(({ sinceMs }) => sinceMs + AFTER_LOSS_MS - clock.monotonic());
    const nextMs = Math.min(...waitsMs.filter((waitMs) => waitMs > 0));
    this.#later?.cancel();
    if (Number.isFinite(nextMs)) this.#later = clock.setTimer(() => this.look(), nextMs);
  }

  async #lookAt(device: ClaimedDevice, claim: ResourceClaim): Promise<void> {
    const { claims, clock, isStopped } = this.#components;
    const pin = deviceLabel(device.device);
    const known = this.#losses.get(keyOf(device));
    if (known?.isFinal === true) return;
    if (known === undefined) {
      const isWatched = this.#hasWatchdog(device, claim);
      this.#losses.set(keyOf(device), { sinceMs: clock.monotonic(), isFinal: isWatched });
      const next = isWatched
        ? "Delete the pod so that its replacement requests the pin again"
        : "It will be requested again";
      const message = `This pod lost ${pin}: a user released it, or its watchdog expired. ${next}`;
      return this.#recordEvent(claim, { type: "Warning", reason: "PinTaken", message });
    }
    if (clock.monotonic() < known.sinceMs + AFTER_LOSS_MS) return;
    if (await isStopped()) {
      known.isFinal = true;
      const message = `An emergency stop is active, so ${pin} will not be restored. Delete the pod so that its replacement requests the pin again`;
      return this.#recordEvent(claim, { type: "Warning", reason: "Stopped", message });
    }
    try {
      await claims.prepare(claim, this.#pool);
    } catch (error) {
      // The pin is still taken. Its release triggers another attempt.
      if (error instanceof MeshError && error.code !== "UNAVAILABLE") return;
      throw error;
    }
    await this.#recordEvent(claim, {
      type: "Normal",
      reason: "PinReturned",
      message: `${pin} was restored to this pod`,
    });
  }

  /** Whether the pod may have lost the device by missing its watchdog. */
  #hasWatchdog({ device }: ClaimedDevice, claim: ResourceClaim): boolean {
    const wanted = wantedDevices(claim, this.#pool).find((each) => each.device === device);
    return wanted !== undefined && deviceTerms(device, wanted.parameters).watchdogMs !== null;
  }

  /** Records an event on each pod that uses the claim. */
  async #recordEvent(claim: ResourceClaim, news: EventDetails): Promise<void> {
    const { clock, kube, logger } = this.#components;
    for (const pod of podsUsing(claim)) {
      await recordEvent(kube, { apiVersion: "v1", kind: "Pod", metadata: pod }, news, clock.now()).catch(
        (error: unknown) => logger.info({ error }, "Failed to record a pin event on a pod"),
      );
    }
  }
}

function keyOf({ claimUid, device }: ClaimedDevice): string {
  return `${claimUid} ${device}`;
}
