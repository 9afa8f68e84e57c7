import {
  DEVICE_HOLDER,
  type EmergencyStop,
  type ReservationRecord,
  type StoppedProgram,
} from "@pi-controller/hardware/schemas";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { PinOwnerComponents } from "../components.ts";
import type { SealedCollection } from "../records/sealing.ts";

/** How many cleared stops are remembered, to prevent replays. */
const MAX_CLEARED = 1_024;
/** A single stop halts all outputs, so the lease file needs no more than this. */
const MAX_NOTED = 32;
const MAX_REFUSED = 64;
const OVERTAKEN = "Outputs were stopped while this request was waiting. Send it again if it still applies";

export interface ActiveStopsComponents extends Pick<PinOwnerComponents, "own" | "settings" | "stored"> {
  readonly sealed: SealedCollection<EmergencyStop>;
}

/** A `mesh` stop is stored in the mesh document, a `node` stop in this node's own. */
export type StopScope = "mesh" | "node";

type Claimant = Pick<ReservationRecord, "holder" | "namespace" | "purpose" | "resource">;

export interface StandingStop {
  readonly stop: EmergencyStop;
  readonly scope: StopScope;
}

/**
 * The emergency stops that apply to this node: its own, mesh-wide ones, and those not yet persisted. Every write checks
 * them, so the result is cached. The node's own stops can only be cleared here: a record that is missing from its
 * document, or that this node did not write, has no effect.
 */
export class ActiveStops {
  /** True while the owner starts after a stop that came and went while this node was off: restored outputs stay safe. */
  wasMissed = false;
  /** When a stop of this node was last cleared in this run, in ms since 1970; 0 if none was. */
  lastClearMs = 0;
  /** Called when a stop or a pause has begun. */
  onHalt: (() => void) | undefined;
  readonly #components: ActiveStopsComponents;
  /** Active stops that are not in a document yet, or could not be written. */
  readonly #latched = new Map<string, StandingStop>();
  /** This node's own stops that it believes to be in its document. */
  readonly #own = new Map<string, EmergencyStop>();
  /** MACs of this node's stops that were cleared or are being cleared. */
  readonly #cleared = new Set<string>();
  /** The latest request for each output that the active stops have refused. */
  #refused: readonly Claimant[] = [];
  #withdrawn: readonly string[] = [];
  #storing: Promise<void> = Promise.resolve();
  #pauseReason: string | undefined;
  #halts = 0;
  #removing = 0;
  #lastStopMs = 0;
  #current: EmergencyStop | undefined;
  #known: ReadonlySet<string> = new Set();

  constructor(components: ActiveStopsComponents) {
    this.#components = components;
  }

  /** The oldest active stop; undefined if outputs may be driven. */
  get current(): EmergencyStop | undefined {
    return this.#current;
  }

  /** Counts the stops and pauses of this run, so that a delayed request can tell that one came and went in the meantime. */
  get halts(): number {
    return this.#halts;
  }

  get isPaused(): boolean {
    return this.#pauseReason !== undefined;
  }

  /** A pause refuses what a stop refuses, but is never stored. @param reason the message of the refusal */
  pause(reason: string): void {
    this.#pauseReason = reason;
    this.#halts++;
    this.onHalt?.();
  }

  resume(): void {
    this.#pauseReason = undefined;
  }

  /** Remembers a refused request for an output, because pods and services try again. */
  noteRefused(request: Claimant): void {
    if (this.#current === undefined) return;
    const others = this.#refused.filter(({ resource }) => resource !== request.resource);
    this.#refused = [...others, request].slice(-MAX_REFUSED);
  }

  /** @param outputs the reservations of outputs, granted or waiting */
  stoppedPrograms(outputs: readonly Claimant[]): StoppedProgram[] {
    const retrying = this.#refused.filter(
      ({ resource }) => !outputs.some((each) => each.resource === resource),
    );
    return [...outputs, ...retrying]
      .filter(({ holder }) => holder.userName !== DEVICE_HOLDER)
      .map(({ holder: { userName }, namespace, purpose, resource }) => ({
        who: purpose === "" ? userName : `${purpose} (${userName})`,
        namespace,
        resource,
      }));
  }

  /** Counts the stop that this node missed as one of this run. */
  countMissed(): void {
    if (this.wasMissed) this.#halts++;
    this.wasMissed = false;
  }

  /** When the latest stop was set, in ms since 1970, including cleared ones that this node missed. Undefined if there was none. */
  get lastStopMs(): number | undefined {
    return Math.max(this.#lastStopMs, this.#components.settings.lastReportedStopMs ?? 0) || undefined;
  }

  of(scope: StopScope): readonly EmergencyStop[] {
    const stored = scope === "mesh" ? this.#components.settings.stops() : [...this.#own.values()];
    const latched = [...this.#latched.values()].filter((each) => each.scope === scope);
    const unstored = latched.filter((each) => !stored.some(({ id }) => id === each.stop.id));
    return [...stored, ...unstored.map(({ stop }) => stop)];
  }

  all(): readonly EmergencyStop[] {
    return [...this.of("mesh"), ...this.of("node")];
  }

  /** The active stops that are in no document yet, because the disk is slow or refuses writes. */
  unpublished(): readonly StandingStop[] {
    return [...this.#latched.values()];
  }

  /**
   * MACs of cleared stops that the document may still have at the next start: the disk has refused their deletion, or the
   * stops themselves, and a refused write can still turn up.
   */
  withdrawn(): string[] {
    return this.#withdrawn.filter((mac) => this.#cleared.has(mac));
  }

  /** For the lease file. */
  standing(): StandingStop[] {
    const scopes = ["node", "mesh"] as const;
    return scopes.flatMap((scope) => this.of(scope).map((stop) => ({ scope, stop }))).slice(0, MAX_NOTED);
  }

  /** The stops that this node can clear: its own, and mesh-wide ones that are in no local document. */
  clearable(): readonly EmergencyStop[] {
    const stored = this.#components.settings.stops();
    return this.all().filter((stop) => !stored.some(({ id }) => id === stop.id));
  }

  /**
   * Loads this node's stops from disk.
   *
   * @param noted the stops that were active when the last run ended; any that no document has stay latched until one
   *   does
   * @param lastStopMs as it was when the last run ended
   * @param withdrawn likewise
   */
  open(noted: readonly StandingStop[], lastStopMs = 0, withdrawn: readonly string[] = []): void {
    const { settings, stored } = this.#components;
    this.#lastStopMs = Math.max(this.#lastStopMs, lastStopMs);
    stored.read();
    settings.read();
    this.#withdrawn = withdrawn;
    for (const mac of withdrawn) this.#cleared.add(mac);
    for (const { mac, record } of stored.stops.values()) {
      if (!this.#cleared.has(mac)) this.#own.set(record.id, record);
    }
    for (const standing of noted) {
      const isStored = this.of(standing.scope).some(({ id }) => id === standing.stop.id);
      if (!isStored) this.#latched.set(standing.stop.id, standing);
    }
    this.look();
  }

  /** @returns whether a stop has appeared since the last call */
  look(): boolean {
    const { own, sealed } = this.#components;
    for (const [id, { record, mac }] of sealed.in(own)) {
      const isKnown = this.#latched.has(id) || this.#own.has(id);
      if (!isKnown && !this.#cleared.has(mac)) this.#own.set(id, record);
    }
    const stops = this.all();
    const fresh = stops.filter(({ id }) => !this.#known.has(id));
    // It has to advance even if the stop comes from a node whose clock is behind.
    for (const { since } of fresh) this.#lastStopMs = Math.max(this.#lastStopMs + 1, Date.parse(since));
    if (fresh.length > 0) this.#halts++;
    this.#known = new Set(stops.map(({ id }) => id));
    this.#current = [...stops].sort((one, other) => (one.since < other.since ? -1 : 1))[0];
    if (this.#current === undefined) this.#refused = [];
    if (fresh.length > 0) this.onHalt?.();
    return fresh.length > 0;
  }

  /** Activates a stop immediately, in memory. */
  latch(stop: EmergencyStop, scope: StopScope): void {
    if (scope === "node") this.#cleared.delete(this.#components.sealed.close(stop).mac);
    this.#latched.set(stop.id, { stop, scope });
    this.look();
  }

  /** Unlatches the mesh-wide stops that another node has published, or that a user has cleared. Call `look` next. */
  unlatchPublished(): void {
    const { settings } = this.#components;
    for (const [id, { scope, stop }] of this.#latched)
      if (scope === "mesh" && settings.sinceOf(id) >= Date.parse(stop.since)) this.#latched.delete(id);
  }

  /**
   * Persists a stop.
   *
   * @throws as `WritableDocument.transact`; the stop then stays latched
   */
  async store(stop: EmergencyStop, scope: StopScope): Promise<void> {
    const { own, settings, sealed } = this.#components;
    if (scope === "mesh") {
      await settings.putStop(stop);
    } else {
      const envelope = sealed.close(stop);
      await own.collection(sealed.collection).put(stop.id, envelope);
      // It may have been cleared while it was stored.
      if (this.#latched.has(stop.id)) this.#own.set(stop.id, stop);
    }
    this.#latched.delete(stop.id);
    // It may have been cleared by others while it was stored.
    this.look();
  }

  /**
   * Persists the stops that are only in memory because an earlier write failed.
   *
   * @throws as `WritableDocument.transact`; MeshError UNAVAILABLE while stops are being cleared, in which case retry
   */
  async storeLatched(): Promise<void> {
    for (const { stop, scope } of [...this.#latched.values()]) {
      if (this.#removing > 0) throw new MeshError("UNAVAILABLE", "Emergency stops are being cleared");
      if (!this.#latched.has(stop.id)) continue;
      this.#storing = this.store(stop, scope);
      await this.#storing;
    }
  }

  /**
   * Clears this node's stops. On a full disk they stay in its document until `repair`, and count as `withdrawn`.
   *
   * @throws as `WritableDocument.transact`; they then remain active
   */
  async remove(ids: readonly string[]): Promise<void> {
    const { own, sealed } = this.#components;
    let isDiskFull = false;
    this.#removing++;
    const macs = this.of("node").flatMap((stop) => (ids.includes(stop.id) ? [sealed.close(stop).mac] : []));
    for (const mac of macs) this.#cleared.add(mac);
    try {
      // Otherwise a pending write could land afterwards and revive the stop.
      await this.#storing.catch(() => undefined);
      await own.transact((transaction) => {
        for (const id of ids) transaction.delete(sealed.collection, id);
      });
    } catch (error) {
      isDiskFull = errorCode(error) === "RESOURCE_EXHAUSTED";
      if (!isDiskFull) {
        for (const mac of macs) this.#cleared.delete(mac);
        throw error;
      }
    } finally {
      this.#removing--;
    }
    if (isDiskFull || ids.some((id) => this.#latched.has(id)))
      this.#withdrawn = [...this.#withdrawn, ...macs].slice(-MAX_NOTED);
    for (const id of ids) {
      this.#latched.delete(id);
      this.#own.delete(id);
    }
    this.#forgetCleared();
    this.look();
  }

  /** Whether this node's document differs from its in-memory state. */
  get isDocumentChanged(): boolean {
    const { own, sealed } = this.#components;
    const stored = sealed.in(own);
    const ids = sealed.ids(own);
    return (
      this.#lost((id) => stored.get(id)?.mac).length > 0 ||
      ids.some((id) => this.#isForeign(stored.get(id)?.mac))
    );
  }

  /**
   * Undoes others' changes to this node's document.
   *
   * @throws as `WritableDocument.transact`
   */
  async repair(): Promise<void> {
    const { own, sealed } = this.#components;
    await own.transact((transaction) => {
      const macOf = (id: string) => sealed.open(id, transaction.get(sealed.collection, id))?.mac;
      for (const id of sealed.ids(own)) {
        if (this.#isForeign(macOf(id)) && !this.#latched.has(id)) transaction.delete(sealed.collection, id);
      }
      for (const stop of this.#lost(macOf)) transaction.put(sealed.collection, stop.id, sealed.close(stop));
    });
  }

  /** @param macOf returns the MAC of the record in the document */
  #lost(macOf: (id: string) => string | undefined): readonly EmergencyStop[] {
    return [...this.#own.values()].filter((stop) => {
      const { mac } = this.#components.sealed.close(stop);
      return macOf(stop.id) !== mac && !this.#cleared.has(mac);
    });
  }

  #isForeign(mac: string | undefined): boolean {
    return mac === undefined || this.#cleared.has(mac);
  }

  #forgetCleared(): void {
    for (const oldest of this.#cleared) {
      if (this.#cleared.size <= MAX_CLEARED) return;
      this.#cleared.delete(oldest);
    }
  }

  /**
   * The error for writes while outputs are stopped or paused.
   *
   * @param haltsBefore `halts` when the request arrived; it is also refused if outputs were stopped since
   */
  refusal(haltsBefore = this.#halts): MeshError | undefined {
    const stop = this.#current;
    if (stop === undefined) {
      const overtaken = haltsBefore === this.#halts ? undefined : OVERTAKEN;
      const message = this.#pauseReason ?? overtaken;
      return message === undefined ? undefined : new MeshError("FAILED_PRECONDITION", message);
    }
    const reason = stop.reason === "" ? "" : `: ${stop.reason}`;
    return new MeshError(
      "FAILED_PRECONDITION",
      // The history recognises an emergency stop by the first words.
      `Outputs were stopped at ${stop.since} by ${stop.by}${reason}. Clear the emergency stop first`,
      { manual: "guides/pins#emergency-stop", reason: "EMERGENCY_STOP" },
    );
  }
}
