import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import { signRecord } from "@pi-controller/feature/signing";
import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import type { SelfReportSigner } from "@pi-controller/mesh";
import type { CallContext } from "@pi-controller/procedures";
import {
  type Clock,
  Emitter,
  errorCode,
  type Logger,
  type Random,
  Reconciler,
  type Service,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  dropUnsigned,
  firstReleaseSettings,
  observeFirstRelease,
} from "../migrations/first-release-settings.ts";
import type { Seal } from "../owner/records/sealing.ts";
import { EnforcedSettings } from "./enforced-settings.ts";
import {
  type ClearedStops,
  isCleared,
  maySet,
  plainStop,
  plainValue,
  readStop,
  type Setting,
  type StopSetting,
  settingDigest,
  settingsCollection,
  stopKey,
  versionOfStop,
} from "./setting.ts";
import { SignedStops, type SignedStopsComponents } from "./signed-stops.ts";
import { type StopRetirement, stopRetirement } from "./stop-retirement.ts";
import { isWitnessed, witnessOf } from "./witness.ts";

export interface AgreedSettingsComponents extends Pick<SignedStopsComponents, "calls" | "signatures"> {
  readonly trust: SignedStopsComponents["trust"] & { observe(listener: () => void): Unsubscribe };
  /** Carries settings from node to node. */
  readonly mesh: WritableDocument;
  /** Stores the settings that this node enforces. */
  readonly own: WritableDocument;
  readonly seal: Seal;
  readonly signer: SelfReportSigner;
  readonly isMember: (node: NodeId) => boolean;
  /** The other members' documents, which show the settings that each enforces. */
  readonly otherDocuments: () => readonly ReadonlyDocument[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
}

/** A stop or its clearing, before it is signed. */
interface Change {
  readonly id: string;
  readonly value: object | null;
}

/** The user who sets something, and signs it. */
export type Author = Pick<CallContext, "requester" | "signIntent">;

/**
 * The mesh-wide emergency stops that this node enforces. Any member can write to the mesh document,
 * so a user signs each setting, and this node keeps the latest version that it has verified. A setting that is deleted
 * or rolled back there is written again.
 */
export class AgreedSettings implements Service {
  readonly name = "gpio settings";
  readonly records: SignedStops;
  readonly #components: AgreedSettingsComponents;
  readonly #self: NodeId;
  readonly #enforced: EnforcedSettings;
  readonly #retirement: StopRetirement;
  readonly #changes: Emitter<void>;
  readonly #subscriptions = new Subscriptions();
  readonly #reconciler: Reconciler;
  readonly #early = new Set<Setting>();
  #lastReportedStopMs: number | undefined;
  #areOutputsSettled = false;

  constructor(components: AgreedSettingsComponents, options: { readonly self: NodeId }) {
    this.#components = components;
    this.#self = options.self;
    this.#enforced = new EnforcedSettings(components);
    this.#reconciler = new Reconciler(components, {
      pass: () => this.#check(),
      failureMessage: "Failed to check the mesh-wide settings",
    });
    this.records = new SignedStops({
      ...components,
      enforced: this.#enforced,
      keep: (setting) => this.#keepRenewed(setting),
    });
    this.#retirement = stopRetirement(components, this.#enforced);
    this.#changes = new Emitter((error) => components.logger.error({ error }, "A settings listener failed"));
  }

  /** To be called when the documents are open, and before the network starts. */
  async start(): Promise<void> {
    this.read();
    const { mesh, trust } = this.#components;
    this.#subscriptions.add(
      // The statement that introduces a signer may arrive after their setting.
      trust.observe(() => this.#reconciler.trigger()),
      mesh.collection(settingsCollection).observe(() => this.#reconciler.trigger()),
      ...observeFirstRelease(mesh, () => this.#reconciler.trigger()),
    );
    this.#reconciler.trigger();
    this.#retirement.start();
  }

  async stop(): Promise<void> {
    this.#reconciler.stop();
    this.#subscriptions.end();
    await this.#retirement.stop();
    await this.#reconciler.settled();
  }

  /** Loads the settings from disk. Only the first call has an effect. */
  read(): void {
    if (this.#enforced.isRead) return;
    this.#enforced.read();
    if (this.#enforced.isMarked) return;
    for (const setting of firstReleaseSettings(this.#components.mesh)) this.#enforced.take(setting);
  }

  /** Resolves once the valid settings that the documents had at startup are in effect. Never rejects. */
  async settled(): Promise<void> {
    await this.#reconciler.settled();
  }

  /** Calls back when the effective settings change. */
  observe(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /** The active mesh-wide stops. */
  stops(): readonly EmergencyStop[] {
    const stops = this.#enforced.all().flatMap((setting) => readStop(setting) ?? []);
    return stops.filter(({ clearedBy }) => clearedBy === undefined).map(plainStop);
  }

  /** Whether this stop, or a later one with its id, has been cleared. */
  hasCleared(stop: EmergencyStop): boolean {
    return (
      this.#read(stopKey(stop.id))?.clearedBy !== undefined && this.sinceOf(stop.id) >= Date.parse(stop.since)
    );
  }

  /** When the stop with this id was set, in ms since 1970, even if it has been cleared. Minus infinity if there is none. */
  sinceOf(id: string): number {
    const known = this.#read(stopKey(id));
    return known === undefined ? Number.NEGATIVE_INFINITY : Date.parse(known.since);
  }

  /**
   * When the latest stop was set, in ms since 1970, of those that this node has learned from the mesh document since it
   * started. Cleared ones count. Undefined if there was none.
   */
  get lastReportedStopMs(): number | undefined {
    return this.#lastReportedStopMs;
  }

  /**
   * Call this once the outputs on disk reflect the stops that this node missed while it was off. Until then those stops are
   * not saved, so that they count as new again after a power cut.
   *
   * @throws as `WritableDocument.transact`
   */
  async confirmMissedStops(): Promise<void> {
    this.#areOutputsSettled = true;
    if (this.#enforced.releaseDeferred()) await this.#enforced.save();
  }

  /** The quotas and the policy that this node enforced before they were resources. */
  formerLimits(): readonly Setting[] {
    this.read();
    return this.#enforced.formerLimits();
  }

  /**
   * Clears mesh-wide stops. On a full disk that takes effect at once, and is published later.
   *
   * @param stops may include those that a full disk has kept out of the documents
   * @throws MeshError PERMISSION_DENIED for a login that cannot sign, if there are other members; as `WritableDocument.transact`
   */
  async clearStops(author: Author, stops: readonly EmergencyStop[] = this.stops()): Promise<ClearedStops> {
    const clearedBy = author.requester.userName;
    const changes = stops.map((stop) => ({ id: stopKey(stop.id), value: { ...stop, clearedBy } }));
    const signed = await this.#signAll(changes, author);
    const settings = signed.slice(0, changes.length);
    try {
      await this.#publish(signed);
      return { settings, isPublished: true };
    } catch (error) {
      if (errorCode(error) !== "RESOURCE_EXHAUSTED") throw error;
      this.#takeEarly({ settings, isPublished: false });
      return { settings, isPublished: false };
    }
  }

  /** Applies what `clearStops` has returned on another node, as far as it is properly signed. */
  async takeCleared({ isPublished, settings }: ClearedStops): Promise<void> {
    const good: Setting[] = [];
    for (const setting of settings)
      if (isCleared(setting.value) && (await this.#isGood(setting))) good.push(setting);
    this.#takeEarly({ settings: good, isPublished });
  }

  /** The clearings that are in effect, but may not be in the documents yet. */
  earlyClearings(): Setting[] {
    return [...this.#early];
  }

  /** Applies the `earlyClearings` of the last run. They come from this node's disk, and so are not verified again. */
  resumeClearings(settings: readonly Setting[]): void {
    for (const setting of settings) if (this.#enforced.take(setting)) this.#early.add(setting);
    if (settings.length > 0) this.#reconciler.trigger();
  }

  #takeEarly({ isPublished, settings }: ClearedStops): void {
    for (const setting of settings) if (this.#take(setting)) this.#early.add(setting);
    this.#changes.emit();
    // Otherwise the document's arrival triggers the check.
    if (!isPublished) this.#reconciler.trigger();
  }

  async #storeEarly(): Promise<void> {
    const stored = this.#components.mesh.collection(settingsCollection);
    for (const setting of this.#early) {
      if ((stored.get(setting.id)?.version ?? 0) < setting.version) await this.#publish([setting]);
      await this.#enforced.save();
      this.#early.delete(setting);
    }
  }

  /**
   * Publishes a mesh-wide stop; unreachable nodes apply it when they return. For credentials that cannot sign, such as
   * a stop pass, this node signs as a witness, since stopping is the safe choice. A new stop that reuses the id of a
   * cleared one takes effect.
   *
   * @param author omitted if another node has announced the stop
   * @throws as `WritableDocument.transact`
   */
  async putStop(stop: EmergencyStop, author?: Author): Promise<void> {
    const id = stopKey(stop.id);
    const known = this.#enforced.get(id);
    const read = known && readStop(known);
    // The same stop: it is active, or was cleared while it was being forwarded here.
    if (read?.since === stop.since) {
      if (author === undefined || read.clearedBy === undefined) return;
    }
    // Must also exceed the version that cleared the earlier stop, which this node may have missed or forgotten.
    const version = Math.max((known?.version ?? 0) + 2, versionOfStop(stop));
    const setting = { id, version, value: plainValue(stop) };
    const digest = settingDigest(setting);
    const signature = author && (await signRecord(author, digest).catch(() => null));
    const witness = witnessOf(this.#components.signer, this.#self, digest);
    await this.#publish([{ ...setting, signature: signature ?? null, witness }]);
  }

  /** @returns a setting for each change, and then any others that the author signs on this occasion */
  async #signAll(changes: readonly Change[], author: Author): Promise<Setting[]> {
    const settings: Setting[] = [];
    for (const change of changes)
      settings.push(
        await this.#signed({ ...change, version: this.#enforced.get(change.id)?.version ?? 0 }, author),
      );
    if (settings.every(({ signature }) => signature !== null)) {
      // Also sign the unsigned settings that the author has rights to, so that nodes that join later accept them.
      const unsigned = this.#enforced
        .all()
        .filter(({ id, signature, witness }) => {
          return signature === null && witness === null && !changes.some((change) => change.id === id);
        })
        .filter((setting) => maySet(author.requester, setting));
      for (const setting of unsigned) settings.push(await this.#signed(setting, author));
    }
    return settings;
  }

  /** @param change has the version that it replaces */
  async #signed(
    { id, value, version: known }: Change & Pick<Setting, "version">,
    author: Author,
  ): Promise<Setting> {
    // Must exceed the stop's own version, even if the local copy predates versioned stops.
    const version = (isCleared(value) ? Math.max(known, versionOfStop(value)) : known) + 1;
    const setting = { id, value: plainValue(value), version };
    try {
      const signature = await signRecord(author, settingDigest(setting));
      return { ...setting, signature, witness: null };
    } catch (error) {
      // Only other nodes need the signature.
      const isAlone = this.#components.otherDocuments().length === 0;
      if (!isAlone || !(error instanceof MeshError)) throw error;
      return { ...setting, signature: null, witness: null };
    }
  }

  async #publish(settings: readonly Setting[]): Promise<void> {
    if (settings.length === 0) return;
    await this.#components.mesh.transact((transaction) => {
      for (const setting of settings) {
        transaction.put(settingsCollection, setting.id, setting);
        dropUnsigned(transaction, setting);
      }
    });
    for (const setting of settings) this.#enforced.take(setting);
    this.#changes.emit();
    await this.#enforced.save();
  }

  async #check(): Promise<void> {
    try {
      // Mark first, so that a restart does not import these unsigned records, which anybody could have written.
      if (firstReleaseSettings(this.#components.mesh).length > 0) await this.#enforced.mark();
    } finally {
      // A disk that refuses the mark must not hold up an emergency stop.
      await this.#takeVerified();
    }
    await this.#storeEarly();
    await this.#restore();
    await this.#replaceFormerWitnesses();
    await this.records.reconcileSignatures();
  }

  async #takeVerified(): Promise<void> {
    let isChanged = false;
    for (const setting of this.records.unverified()) {
      if (!this.records.isUnverified(setting)) continue;
      if (await this.#isGood(setting)) isChanged = this.#take(setting) || isChanged;
    }
    if (isChanged) {
      this.#changes.emit();
      await this.#enforced.save();
    }
  }

  /** Stores a setting that a user has signed again. It is new here if this node could not verify the earlier signature. */
  async #keepRenewed(setting: Setting): Promise<void> {
    if (!this.#enforced.isNews(setting)) this.#enforced.renew(setting);
    else if (this.#take(setting)) this.#changes.emit();
    await this.#enforced.save();
  }

  /** @returns whether the setting is new to this node */
  #take(setting: Setting): boolean {
    const stop = readStop(setting);
    // A request with an idempotency key reuses the id of an earlier stop.
    if (stop === undefined || this.#read(setting.id)?.since === stop.since)
      return this.#enforced.take(setting);
    this.#lastReportedStopMs = Math.max(this.#lastReportedStopMs ?? 0, Date.parse(stop.since));
    const isDeferred = !this.#areOutputsSettled && stop.clearedBy !== undefined;
    return this.#enforced.take(setting, { isDeferred });
  }

  /** Rewrites settings that were deleted from the mesh document or replaced by older versions. */
  async #restore(): Promise<void> {
    const { logger, mesh } = this.#components;
    const lost = this.#enforced.lostFrom(mesh);
    if (lost.length === 0) return;
    logger.warn(
      { settings: lost.map(({ id }) => id) },
      "Mesh-wide settings were removed or rolled back in the document; restoring them",
    );
    await mesh.transact((transaction) => {
      for (const setting of lost) transaction.put(settingsCollection, setting.id, setting);
    });
  }

  /** Once its witness has left the mesh, a stop may have no signature that a new or returning node accepts. */
  async #replaceFormerWitnesses(): Promise<void> {
    const { isMember, mesh, signer } = this.#components;
    if (!isMember(this.#self)) return;
    const stored = mesh.collection(settingsCollection);
    for (const own of this.#enforced.all()) {
      const { version, witness } = stored.get(own.id) ?? {};
      if (isCleared(own.value) || version !== own.version || !witness || isMember(witness.node)) continue;
      await stored.put(own.id, { ...own, witness: witnessOf(signer, this.#self, settingDigest(own)) });
    }
  }

  async #isGood(setting: Setting): Promise<boolean> {
    const stop = readStop(setting);
    if (stop === undefined || setting.version === 0) return false;
    const digest = settingDigest(setting);
    if (stop.clearedBy === undefined && isWitnessed(this.#components, setting, digest)) return true;
    return (await this.records.problemOf(setting)) === undefined;
  }

  #read(id: string): StopSetting | undefined {
    const setting = this.#enforced.get(id);
    return setting && readStop(setting);
  }
}
