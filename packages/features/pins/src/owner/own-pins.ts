import type { NewerCopy } from "@pi-controller/feature/old-card";
import type { PinHardware, SupervisedOutputs } from "@pi-controller/hardware";
import { errorMessage, type Logger, type Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { OwnerService, PinFaults } from "./owner-service.ts";
import type { PinOwner } from "./pin-owner.ts";
import type { ChangeFeed } from "./reporting/change-ring.ts";

/** The drivers and owner, available once the board has been detected. */
export interface OpenedPins {
  readonly hardware: PinHardware;
  readonly service: OwnerService;
}

export interface OwnPinsComponents {
  /** Detects the board and assembles its drivers and owner, without starting them. */
  readonly open: () => Promise<OpenedPins>;
  readonly logger: Logger;
}

/**
 * This machine's pins, usable from the start. Board detection can take longer than the rest of the peer's startup, so
 * early requests wait for it.
 */
export class OwnPins implements Service {
  readonly name = "pins";
  readonly #components: OwnPinsComponents;
  readonly #stopping = new AbortController();
  #opening: Promise<OpenedPins> = Promise.reject(new MeshError("UNAVAILABLE", "This peer is not running"));
  #opened: OpenedPins | undefined;
  /** Resolves when the owner begins to start: from then on it takes emergency stops. */
  readonly #starting = Promise.withResolvers<OpenedPins>();
  readonly #startCalled = Promise.withResolvers<void>();
  /** Whether outputs are known to be in their safe states. */
  #isSafe = false;
  #comesBack = false;
  #openFailure: string | undefined;
  /** Why the pins are unusable until the peer restarts. */
  #suspension: MeshError | undefined;

  constructor(components: OwnPinsComponents) {
    this.#components = components;
    this.#opening.catch(() => undefined);
  }

  async start(): Promise<void> {
    this.#startCalled.resolve();
    if (this.#suspension !== undefined && this.#isSafe) return;
    this.#opening = this.#suspension === undefined ? this.#open() : this.#leaveSafe(this.#suspension);
    this.#opening.catch((error: unknown) => {
      if (error === this.#suspension) return;
      if (this.#stopping.signal.aborted) return;
      this.#openFailure = errorMessage(error);
      this.#components.logger.error({ error }, "Failed to open this machine's pins");
    });
  }

  async stop(): Promise<void> {
    await this.#close(shuttingDown());
  }

  faults(): PinFaults {
    return this.#opened?.service.faults() ?? { drivers: this.#suspension?.message ?? this.#openFailure };
  }

  /** See `OwnerService.beforeStop`. */
  beforeStop(stop: { readonly comesBack: boolean }): void {
    this.#comesBack = stop.comesBack;
    // Pins that are still starting may hold the previous peer's outputs. A failed start deals with those.
    if (this.#opened === undefined) this.#stopping.abort(shuttingDown());
    else this.#opened.service.beforeStop(stop);
  }

  /** Makes outputs safe and refuses all further requests with this reason, even emergency stops. Leases continue. */
  async suspend(reason: MeshError): Promise<void> {
    this.#suspension = reason;
    this.#opened?.service.beforeStop({ comesBack: false });
    await this.#close(reason);
  }

  /** See `OwnerService.pause`. Does nothing on a machine whose pins cannot be used. */
  async pause(reason: string): Promise<void> {
    await this.#opening.catch(() => undefined);
    await this.#opened?.service.pause(reason);
  }

  /** See `OwnerService.resume`. */
  resume(): void {
    this.#opened?.service.resume();
  }

  async #close(reason: MeshError): Promise<void> {
    this.#stopping.abort(reason);
    await this.#opening.catch(() => undefined);
    const opened = this.#opened;
    this.#opened = undefined;
    await opened?.service.stop({ comesBack: this.#comesBack && this.#suspension === undefined });
    await opened?.hardware.stop();
    this.#isSafe ||= opened !== undefined;
  }

  /** Forwards a board alarm to the owner. An alarm from before the owner exists is reported again while it lasts. */
  onAlarm(...alarm: Parameters<OwnerService["onAlarm"]>): void {
    this.#takingStops().then(
      ({ service }) => service.onAlarm(...alarm),
      () => {
        // The failure was already reported, and there are no outputs to stop.
      },
    );
  }

  /** See `OwnerService.stoppedFor`. Waits for the owner, and rejects if it cannot start. */
  async stoppedFor(): Promise<ReturnType<OwnerService["stoppedFor"]>> {
    return (await this.#opening).service.stoppedFor();
  }

  /** See `OwnerService.settleOldCard`. It may be called before `start`. @throws as `owner` */
  async settleOldCard(copy?: NewerCopy): Promise<void> {
    await this.#startCalled.promise;
    const { service } = await this.#opening;
    this.#stopping.signal.throwIfAborted();
    await service.settleOldCard(copy);
  }

  /**
   * Resolves once the owner is ready.
   *
   * @throws the reason why it is unavailable
   */
  async owner(): Promise<PinOwner> {
    if (this.#suspension !== undefined) throw this.#suspension;
    return (this.#opened ?? (await this.#opening)).service.owner;
  }

  /** As `owner`, but does not wait for outputs to be restored: a stop has to come before that. */
  async ownerToStop(): Promise<Pick<PinOwner, "stop">> {
    if (this.#suspension !== undefined) throw this.#suspension;
    return (await this.#takingStops()).service.owner;
  }

  /**
   * See `OwnerService.obeyStop`. A running owner calls the drivers before this returns. One that is starting obeys at once too,
   * but knows all its pins only when it is ready.
   *
   * @throws as `owner`
   */
  async obeyStop(...stop: Parameters<OwnerService["obeyStop"]>): ReturnType<OwnerService["obeyStop"]> {
    if (this.#suspension !== undefined) throw this.#suspension;
    if (this.#opened === undefined) await (await this.#takingStops()).service.obeyStop(...stop);
    return (this.#opened ?? (await this.#opening)).service.obeyStop(...stop);
  }

  /** Resolves as soon as the drivers run, which can be long before the owner is ready. @throws as `owner` */
  async outputs(): Promise<SupervisedOutputs> {
    return (await this.#takingStops()).service.outputs;
  }

  #takingStops(): Promise<OpenedPins> {
    return Promise.race([this.#opening, this.#starting.promise]);
  }

  /** Empty until the owner exists. */
  readonly changes: ChangeFeed = {
    cursor: () => this.#opened?.service.changes.cursor() ?? "",
    read: (cursor, limit) =>
      this.#opened?.service.changes.read(cursor, limit) ?? { cursor, changes: [], coalesced: 0 },
    observe: (listener) => {
      let unsubscribe = this.#opened?.service.changes.observe(listener);
      let isOver = false;
      if (unsubscribe === undefined) {
        this.#opening.then(
          ({ service }) => {
            if (!isOver) unsubscribe = service.changes.observe(listener);
          },
          () => {
            // There is nothing to observe then.
          },
        );
      }
      return () => {
        isOver = true;
        unsubscribe?.();
      };
    },
  };

  /** For pins that were suspended before the start. @throws the reason, once outputs are in their safe states */
  async #leaveSafe(reason: MeshError): Promise<never> {
    const { signal } = new AbortController();
    const { hardware, service } = await this.#components.open();
    await hardware.start(signal);
    try {
      await service.makeSafe(signal);
      this.#isSafe = true;
    } finally {
      await hardware.stop();
    }
    throw reason;
  }

  async #open(): Promise<OpenedPins> {
    const { signal } = this.#stopping;
    const opened = await this.#components.open();
    signal.throwIfAborted();
    await opened.hardware.start(signal);
    this.#starting.resolve(opened);
    try {
      await opened.service.start(signal);
    } catch (error) {
      // The owner may already have set up pins, which would be left unsupervised.
      await opened.service.stop({ comesBack: this.#comesBack && this.#suspension === undefined });
      await opened.hardware.stop();
      throw error;
    }
    this.#opened = opened;
    return opened;
  }
}

function shuttingDown(): MeshError {
  return new MeshError("UNAVAILABLE", "This peer is shutting down");
}
