import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import { type CallOrigin, demand } from "@pi-controller/procedures";
import { SingleTimer, type Subscriptions, unlessLate } from "@pi-controller/runtime";
import { stopsCollection } from "../../collections.ts";
import type { StopRequest } from "../../contract/schemas/safety.ts";
import { requireOwnStops } from "../../contract/unnamed-stops.ts";
import { standInFor } from "../../ledger/stop-limit.ts";
import type { AlarmKind } from "../components.ts";
import type { LeaseFile } from "../leases/lease-file.ts";
import type { OwnerParts } from "../parts.ts";
import type { StopOutcome, StopProblems } from "../pin-owner.ts";
import type { Reservation } from "../reservation.ts";
import type { StopScope } from "./active-stops.ts";

/** The `by` of an automatic stop. */
const BY_POLICY = "policy";
/** How long the answer to a stop waits for the disk. Less than a mesh-wide stop waits for each node. */
const SAVED_WITHIN_MS = 1_000;
/** How long the node that has announced a mesh-wide stop has to publish it. If all nodes did, that would crowd out the confirmations. */
const PUBLISH_AFTER_MS = 3_000;
const FORGETTING_FAILED = "Failed to clear the saved values of stopped outputs";

interface Parts extends OwnerParts {
  readonly newStopId: () => string;
  readonly leases: Pick<LeaseFile, "update">;
}

/** Handles emergency stops in this order: make outputs safe, persist the stop, respond. */
export class EmergencyStops {
  readonly #parts: Parts;
  readonly #alarms = new Set<AlarmKind>();
  /** Stops that have been logged, by id. */
  readonly #logged = new Map<string, EmergencyStop>();
  /** Set only while the owner runs. Its start publishes the stops from before. */
  #publishing: SingleTimer | undefined;
  #isRepairing = false;
  /** The latest attempt to make outputs safe. They must not be driven again until it has finished. */
  #halting: Promise<void> = Promise.resolve();
  #noted: Promise<boolean> = Promise.resolve(true);

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Resolves when the current stops would survive a power cut, or with false if the lease file cannot be written. */
  get noted(): Promise<boolean> {
    return this.#noted;
  }

  /** Whether the policy lets any alarm stop outputs. */
  get heedsAlarms(): boolean {
    const { onOverTemperature, onUnderVoltage } = this.#parts.pinLimits.policy();
    return onOverTemperature === "stop" || onUnderVoltage === "stop";
  }

  /** The alarms for which outputs are stopped now. */
  stoppedFor(): readonly AlarmKind[] {
    return this.#parts.stops.of("node").flatMap(({ cause }) => (cause === "user" ? [] : [cause]));
  }

  /** Follows the stops and policy in the documents until the subscriptions end. */
  start(subscriptions: Subscriptions): void {
    const { clock, own, pinLimits, settings, stops, onError, onUnfinished } = this.#parts;
    const heedAlarms = () => {
      for (const kind of this.#alarms) this.#onAlarmIsOn(kind);
    };
    const onSettings = () => {
      stops.unlatchPublished();
      this.#onDocuments();
    };
    this.#publishing = new SingleTimer(clock, () => void stops.storeLatched().catch(onUnfinished));
    subscriptions.add(
      own.collection(stopsCollection).observe(() => this.#onDocuments()),
      settings.observe(onSettings),
      settings.observe(heedAlarms),
      pinLimits.observePolicy(heedAlarms),
      () => {
        this.#publishing?.cancel();
        this.#publishing = undefined;
      },
    );
    // Catch up on changes since the pins were restored.
    this.#onDocuments();
    this.#completeEarlierStops().catch((error: unknown) => onError(error, FORGETTING_FAILED));
    // A stop from the lease file may have been cleared since, and must not be published again.
    onSettings();
    if (stops.current !== undefined) stops.storeLatched().catch(onUnfinished);
    if (stops.withdrawn().length > 0 && stops.isDocumentChanged) onUnfinished();
  }

  /** Completes a stop that this node missed, or was killed in the middle of. */
  async #completeEarlierStops(): Promise<void> {
    const { registry, settings, stops } = this.#parts;
    if (stops.current !== undefined || stops.wasMissed) {
      stops.countMissed();
      const affected = [...registry.driven(), ...registry.waitingOutputs()];
      await this.#forgetDesired(affected.filter(({ record }) => record.desired !== null || !record.stopped));
    }
    await settings.confirmMissedStops();
  }

  /**
   * Sets a stop of this node.
   *
   * @returns undefined if all outputs are safe and the stop is in its document
   * @throws MeshError PERMISSION_DENIED
   */
  async set(
    { reason }: StopRequest,
    { correlationId, requester }: CallOrigin,
  ): Promise<StopProblems | undefined> {
    const { newStopId, node } = this.#parts;
    demand(requester, { verb: "create", resource: "gpio-stops", name: node });
    const { userName: by } = requester;
    return this.#set({ id: newStopId(), cause: "user", by, reason, since: this.#now() }, correlationId);
  }

  /**
   * Applies a mesh-wide stop that a member has announced, and notes it in the lease file. That member publishes it.
   *
   * @returns undefined if it has been cleared since, as a node finds that was hung or starting
   */
  async obey(stop: EmergencyStop): Promise<StopOutcome | undefined> {
    const { clock, settings, supervision } = this.#parts;
    if (settings.hasCleared(stop)) return undefined;
    if (this.#latch(stop, "mesh")) this.#publishing?.ensure(PUBLISH_AFTER_MS);
    const halted = this.#halt();
    const remote = supervision.awaitRemoteOutputs();
    this.#log();
    await this.#halting;
    const isSaved = await unlessLate(clock, SAVED_WITHIN_MS, this.#noted, async () => false);
    return { unsafe: [...(await halted), ...(await remote)], isSaved };
  }

  /** Sets a stop of this node that no user has requested in this run. A failure to store it is retried. */
  adopt(stop: EmergencyStop): void {
    this.#set(stop, undefined).catch((error: unknown) =>
      this.#parts.onError(error, "Failed to set an emergency stop"),
    );
  }

  /** @param ids the stops that the user has seen; undefined for their own */
  async clear(ids: readonly string[] | undefined, { requester, correlationId }: CallOrigin): Promise<void> {
    demand(requester, { verb: "delete", resource: "gpio-stops", name: this.#parts.node });
    const { stops } = this.#parts;
    const named = ids ?? requireOwnStops(stops.of("node"), requester.userName);
    const seen = stops.clearable().flatMap(({ id }) => (named.includes(id) ? [id] : []));
    await this.#clear(seen, requester.userName, correlationId);
  }

  /** Handles the start or end of a hardware alarm. */
  onAlarm(kind: AlarmKind, on: boolean): void {
    if (on) {
      this.#alarms.add(kind);
      this.#onAlarmIsOn(kind);
      return;
    }
    this.#alarms.delete(kind);
    const { stops, pinLimits, onError } = this.#parts;
    if (pinLimits.policy().clear !== "with-the-alarm") return;
    const ids = stops.of("node").flatMap(({ id, cause }) => (cause === kind ? [id] : []));
    if (ids.length === 0) return;
    this.#clear(ids, BY_POLICY, undefined).catch((error: unknown) =>
      onError(error, "Failed to clear an emergency stop after its alarm ended"),
    );
  }

  #onAlarmIsOn(kind: AlarmKind): void {
    const { pinLimits, stops, onError } = this.#parts;
    const policy = pinLimits.policy();
    const wanted = kind === "under-voltage" ? policy.onUnderVoltage : policy.onOverTemperature;
    if (wanted !== "stop" || stops.of("node").some(({ cause }) => cause === kind)) return;
    // One id per cause, so that a flapping alarm adds no further stops.
    const stop = { id: `policy-${kind}`, cause: kind, by: BY_POLICY, reason: "", since: this.#now() };
    this.#set(stop, undefined).catch((error: unknown) =>
      onError(error, "Failed to set an emergency stop that an alarm triggered"),
    );
  }

  /** @returns false if the stop is active already, or another one stands for it */
  #latch(stop: EmergencyStop, scope: StopScope): boolean {
    const { stops } = this.#parts;
    const present = stops.of(scope);
    // An earlier mesh-wide stop with the same id may just have been cleared elsewhere.
    const isActive = present.some(
      ({ id, since }) => id === stop.id && (scope === "node" || Date.parse(since) >= Date.parse(stop.since)),
    );
    if (isActive || standInFor(stop, present) !== undefined) return false;
    stops.latch(stop, scope);
    return true;
  }

  /** Emits the event for a new stop of this node once outputs are safe. */
  async #set(stop: EmergencyStop, correlationId: string | undefined): Promise<StopProblems | undefined> {
    const { stops, events, supervision } = this.#parts;
    const isOneMore = this.#latch(stop, "node");
    const halted = this.#halt();
    const remote = supervision.awaitRemoteOutputs();
    this.#log();
    await this.#halting;
    const { cause, by, reason } = stop;
    if (isOneMore)
      events.emit("gpio.stop.set", { scope: "node", cause, by, reason, stop: stop.id }, correlationId);
    // A repeated request counts as saved only once the first one is.
    const { isPublished, isSaved } = await this.#awaitDisk(
      isOneMore ? stops.store(stop, "node") : stops.storeLatched(),
    );
    const unsafe = [...(await halted), ...(await remote)];
    return isPublished && unsafe.length === 0 ? undefined : { unsafe, isPublished, isSaved };
  }

  /** Waits briefly for a stop to reach its document, or else the lease file. Both writes go on afterwards. */
  async #awaitDisk(publishing: Promise<void>): Promise<Omit<StopProblems, "unsafe">> {
    const { clock, onError, onUnfinished } = this.#parts;
    let isNoted = false;
    const noting = this.#noted.then((result) => (isNoted = result));
    const finished = publishing.then(
      () => true,
      async (error: unknown) => {
        onError(error, "Failed to publish an emergency stop; retrying");
        onUnfinished();
        await noting;
        return false;
      },
    );
    const isPublished = await unlessLate(clock, SAVED_WITHIN_MS, finished, async () => false);
    return { isPublished, isSaved: isPublished || isNoted };
  }

  async #clear(ids: readonly string[], by: string, correlationId: string | undefined): Promise<void> {
    const { stops, events, enqueue, onFreed, onUnfinished } = this.#parts;
    if (ids.length === 0) return;
    await this.#halting;
    await stops.remove(ids);
    if (stops.isDocumentChanged) onUnfinished();
    stops.lastClearMs = this.#parts.trustedNow();
    events.emit("gpio.stop.cleared", { scope: "node", by }, correlationId);
    this.#log(by);
    if (stops.current === undefined) enqueue(onFreed);
    // Otherwise a kill could revive a stop that was reported as cleared.
    await this.#noted;
  }

  #onDocuments(): void {
    const { stops, enqueue, onFreed, onError } = this.#parts;
    const before = stops.current;
    if (stops.look()) void this.#halt();
    this.#log();
    if (before !== undefined && stops.current === undefined) enqueue(onFreed);
    if (this.#isRepairing || !stops.isDocumentChanged) return;
    this.#isRepairing = true;
    const repaired = stops.repair().finally(() => {
      this.#isRepairing = false;
    });
    repaired.then(
      () => this.#onDocuments(),
      (error: unknown) =>
        onError(error, "Failed to revert changes that another peer made to this node's emergency stops"),
    );
  }

  /**
   * Logs each stop once when it is set and once when it is cleared, and updates the lease file.
   *
   * @param by who cleared it, if known
   */
  #log(by?: string): void {
    const { stops, logger } = this.#parts;
    const standing = new Map(stops.all().map((stop) => [stop.id, stop]));
    const isChanged =
      standing.size !== this.#logged.size || [...standing.keys()].some((id) => !this.#logged.has(id));
    if (isChanged) {
      this.#noted = this.#note();
      void this.#halting.then(this.#parts.onStopsChanged);
    }
    for (const [id, stop] of standing) {
      if (this.#logged.has(id)) continue;
      this.#logged.set(id, stop);
      logger.warn({ stop }, `Emergency stop by ${stop.by}: outputs go to their safe states`);
    }
    for (const [id, stop] of this.#logged) {
      if (standing.has(id)) continue;
      this.#logged.delete(id);
      logger.warn({ stop, clearedBy: by }, "Emergency stop cleared");
    }
  }

  async #note(): Promise<boolean> {
    try {
      await this.#parts.leases.update();
      return true;
    } catch (error) {
      this.#parts.onError(error, "Failed to save the emergency stops in the lease file");
      return false;
    }
  }

  /**
   * The calls that make plain outputs safe are made before this returns.
   *
   * @returns the resources that did not reach their safe state
   */
  #halt(): Promise<string[]> {
    const { registry, safety, onUnfinished, onError } = this.#parts;
    const driven = registry.driven();
    const halted = safety.makeSafe(driven, "stopped").then((unsafe) => {
      if (unsafe.length > 0) onUnfinished();
      return unsafe.map(({ record }) => record.resource);
    });
    this.#halting = Promise.all([this.#halting, halted]).then(() => undefined);
    // All of them, since a value may be in flight to the disk, and a restart would otherwise drive `initial`.
    this.#forgetDesired([...driven, ...registry.waitingOutputs()]).catch((error: unknown) =>
      onError(error, FORGETTING_FAILED),
    );
    return halted;
  }

  /** Discards kept values and marks the records, so that no output takes a state that was requested before the stop. */
  async #forgetDesired(driven: readonly Reservation[]): Promise<void> {
    if (driven.length === 0) return;
    for (const reservation of driven) reservation.kept = null;
    await this.#parts.records.change(driven, (record) => ({ ...record, desired: null, stopped: true }));
  }

  #now(): string {
    return new Date(this.#parts.clock.now()).toISOString();
  }
}
