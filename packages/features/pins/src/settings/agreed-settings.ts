import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import type { SelfReportSigner } from "@pi-controller/mesh";
import type { CallContext, Requester, UserEvidence } from "@pi-controller/procedures";
import {
  type Clock,
  Emitter,
  type Logger,
  type Random,
  Reconciler,
  type Service,
  Subscriptions,
  type Unsubscribe,
  VerificationBackoff,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type GpioPolicy, type GpioQuota, gpioPolicySchema } from "../contract/schemas/safety.ts";
import type { Seal } from "../owner/records/sealing.ts";
import { EnforcedSettings } from "./enforced-settings.ts";
import { firstReleaseSettings, observeFirstRelease, putForFirstRelease } from "./first-release-settings.ts";
import {
  accessTo,
  POLICY,
  plainStop,
  plainValue,
  quotaKey,
  type ReadSetting,
  readSetting,
  type Setting,
  type StopSetting,
  settingDigest,
  settingsCollection,
  stopKey,
} from "./setting.ts";
import { type StopRetirement, stopRetirement } from "./stop-retirement.ts";

/**
 * A signature is verified as of its signing time. A longer validity would exclude users whose login is about to expire.
 */
const SIGNED_FOR_MS = 1_000;
/** Domain separation prefix. Like all others, it starts with `pi-controller`. */
const WITNESS_DOMAIN = "pi-controller gpio stop v1\0";

export interface AgreedSettingsComponents {
  /** Carries settings from node to node. */
  readonly mesh: WritableDocument;
  /** Stores the settings that this node enforces. */
  readonly own: WritableDocument;
  readonly seal: Seal;
  readonly evidence: Pick<UserEvidence, "verifyIntent">;
  readonly signer: SelfReportSigner;
  readonly isMember: (node: NodeId) => boolean;
  /** The other members' documents, which show the settings that each enforces. */
  readonly otherDocuments: () => readonly ReadonlyDocument[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
}

/** The user who sets something, and signs it. */
export type Author = Pick<CallContext, "requester" | "signIntent">;

/**
 * The mesh-wide emergency stops, quotas and policy that this node enforces. Any member can write to the mesh document,
 * so a user signs each setting, and this node keeps the latest version that it has verified. A setting that is deleted
 * or rolled back there is written again.
 */
export class AgreedSettings implements Service {
  readonly name = "gpio settings";
  readonly #components: AgreedSettingsComponents;
  readonly #self: NodeId;
  readonly #enforced: EnforcedSettings;
  readonly #retirement: StopRetirement;
  readonly #changes: Emitter<void>;
  readonly #subscriptions = new Subscriptions();
  /** Retries settings whose signer may not be known here yet. */
  readonly #checks: VerificationBackoff<Setting>;
  readonly #reconciler: Reconciler;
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
    this.#checks = new VerificationBackoff({ ...components, onRetryDue: () => this.#reconciler.trigger() });
    this.#retirement = stopRetirement(components, this.#enforced);
    this.#changes = new Emitter((error) => components.logger.error({ error }, "A settings listener failed"));
  }

  /** To be called when the documents are open, and before the network starts. */
  async start(): Promise<void> {
    this.read();
    const { mesh } = this.#components;
    this.#subscriptions.add(
      mesh.collection(settingsCollection).observe(() => this.#reconciler.trigger()),
      ...observeFirstRelease(mesh, () => this.#reconciler.trigger()),
    );
    this.#reconciler.trigger();
    this.#retirement.start();
  }

  async stop(): Promise<void> {
    this.#reconciler.stop();
    this.#checks.stop();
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
    return this.#all().flatMap((setting) =>
      setting.kind === "stop" && setting.stop.clearedBy === undefined ? [plainStop(setting.stop)] : [],
    );
  }

  /**
   * When the latest stop was set, in ms since 1970, of those that this node has learned from the mesh document since it
   * started. Cleared ones count. Undefined if there was none.
   */
  get lastReportedStopMs(): number | undefined {
    return this.#lastReportedStopMs;
  }

  /**
   * Call this once the outputs on disk reflect the stops that this node missed while it was off. Until then those stops
   * are not saved, so that they are news again after a power cut.
   *
   * @throws as `WritableDocument.transact`
   */
  async confirmMissedStops(): Promise<void> {
    this.#areOutputsSettled = true;
    if (this.#enforced.releaseDeferred()) await this.#enforced.save();
  }

  quotas(): readonly GpioQuota[] {
    return this.#all().flatMap((setting) =>
      setting.kind === "quota" && setting.quota !== null ? [setting.quota] : [],
    );
  }

  quotaOf(namespace: string): GpioQuota | undefined {
    const setting = this.#read(quotaKey(namespace));
    return setting?.kind === "quota" ? (setting.quota ?? undefined) : undefined;
  }

  /** Returns the defaults if no policy was set. */
  policy(): GpioPolicy {
    const setting = this.#read(POLICY);
    return setting?.kind === "policy" ? setting.policy : gpioPolicySchema.parse({});
  }

  /** @throws MeshError PERMISSION_DENIED for a login that cannot sign, if there are other members; as `WritableDocument.transact` */
  async setQuota(namespace: string, quota: GpioQuota | null, author: Author): Promise<void> {
    await this.#set([{ id: quotaKey(namespace), value: quota }], author);
  }

  /** @throws as `setQuota` */
  async setPolicy(policy: GpioPolicy, author: Author): Promise<void> {
    await this.#set([{ id: POLICY, value: policy }], author);
  }

  /**
   * Clears all mesh-wide stops that are active here.
   *
   * @returns how many were cleared
   * @throws as `setQuota`
   */
  async clearStops(author: Author): Promise<number> {
    const stops = this.stops();
    const clearedBy = author.requester.userName;
    await this.#set(
      stops.map((stop) => ({ id: stopKey(stop.id), value: { ...stop, clearedBy } })),
      author,
    );
    return stops.length;
  }

  /**
   * Publishes a mesh-wide stop; unreachable nodes apply it when they return. For credentials that cannot sign, such as
   * a stop pass, this node signs as a witness, since stopping is the safe choice. A new stop that reuses the id of a
   * cleared one takes effect.
   *
   * @param author omitted if another node forwarded the stop
   * @throws as `WritableDocument.transact`
   */
  async putStop(stop: EmergencyStop, author?: Author): Promise<void> {
    const id = stopKey(stop.id);
    const known = this.#enforced.get(id);
    const read = known && readSetting(known);
    // The same stop: it is active, or was cleared while it was being forwarded here.
    if (read?.kind === "stop" && read.stop.since === stop.since) {
      if (author === undefined || read.stop.clearedBy === undefined) return;
    }
    // Must also exceed the version that cleared the earlier stop, which this node may have missed or forgotten.
    const version = Math.max((known?.version ?? 0) + 2, versionOfStop(stop));
    const setting = { id, version, value: plainValue(stop) };
    const digest = settingDigest(setting);
    const signature = await author?.signIntent(digest, SIGNED_FOR_MS).catch(() => null);
    const witness = { node: this.#self, signature: this.#witness(digest) };
    await this.#publish([{ ...setting, signature: signature ?? null, witness }]);
  }

  async #set(changes: readonly Change[], author: Author): Promise<void> {
    const settings: Setting[] = [];
    for (const change of changes) settings.push(await this.#signed(change, author));
    if (settings.every(({ signature }) => signature !== null)) {
      // Also sign the unsigned settings that the author has rights to, so that nodes that join later accept them.
      const unsigned = this.#enforced
        .all()
        .filter(({ id, signature, witness }) => {
          return signature === null && witness === null && !changes.some((change) => change.id === id);
        })
        .filter((setting) => this.#refusal(setting, author.requester) === undefined);
      for (const setting of unsigned) settings.push(await this.#signed(setting, author));
    }
    await this.#publish(settings);
  }

  async #signed({ id, value }: Change, author: Author): Promise<Setting> {
    const known = this.#enforced.get(id)?.version ?? 0;
    // Must exceed the stop's own version, even if the local copy predates versioned stops.
    const version = isCleared(value) ? Math.max(known, versionOfStop(value)) + 1 : known + 1;
    const setting = { id, value: plainValue(value), version };
    try {
      const signature = await author.signIntent(settingDigest(setting), SIGNED_FOR_MS);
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
        putForFirstRelease(transaction, setting);
      }
    });
    for (const setting of settings) this.#enforced.take(setting);
    this.#changes.emit();
    await this.#enforced.save();
  }

  async #check(): Promise<void> {
    // Mark first, so that a restart does not import these unsigned records, which anybody could have written.
    if (firstReleaseSettings(this.#components.mesh).length > 0) await this.#enforced.mark();
    const stored = this.#components.mesh.collection(settingsCollection);
    let isChanged = false;
    for (const setting of stored.all()) {
      if (stored.get(setting.id) !== setting || !this.#enforced.isNews(setting)) continue;
      if (!this.#checks.isDue(setting)) continue;
      if (await this.#isGood(setting)) isChanged = this.#take(setting) || isChanged;
      else this.#checks.failed(setting);
    }
    if (isChanged) {
      this.#changes.emit();
      await this.#enforced.save();
    }
    await this.#restore();
  }

  /** @returns whether the setting is new to this node */
  #take(setting: Setting): boolean {
    const read = readSetting(setting);
    const known = this.#read(setting.id);
    // A request with an idempotency key reuses the id of an earlier stop.
    const isNewStop =
      read?.kind === "stop" && (known?.kind !== "stop" || known.stop.since !== read.stop.since);
    if (!isNewStop) return this.#enforced.take(setting);
    this.#lastReportedStopMs = Math.max(this.#lastReportedStopMs ?? 0, Date.parse(read.stop.since));
    const isDeferred = !this.#areOutputsSettled && read.stop.clearedBy !== undefined;
    return this.#enforced.take(setting, { isDeferred });
  }

  /** Rewrites settings that were deleted from the mesh document or replaced by older versions. */
  async #restore(): Promise<void> {
    const { logger, mesh } = this.#components;
    const stored = mesh.collection(settingsCollection);
    const lost = this.#enforced.all().filter((setting) => {
      const found = stored.get(setting.id);
      // Missing cleared stops are not rewritten: they are needed only to override an older version.
      if (found === undefined) return setting.version > 0 && !isCleared(setting.value);
      return found.version < setting.version;
    });
    if (lost.length === 0) return;
    logger.warn(
      { settings: lost.map(({ id }) => id) },
      "Mesh-wide settings were removed or rolled back in the document; restoring them",
    );
    await mesh.transact((transaction) => {
      for (const setting of lost) transaction.put(settingsCollection, setting.id, setting);
    });
  }

  async #isGood(setting: Setting): Promise<boolean> {
    const read = readSetting(setting);
    if (read === undefined || setting.version === 0) return false;
    const digest = settingDigest(setting);
    if (read.kind === "stop" && read.stop.clearedBy === undefined && this.#isWitnessed(setting, digest))
      return true;
    if (setting.signature === null) return false;
    try {
      const requester = await this.#components.evidence.verifyIntent(setting.signature, digest, {
        isLasting: true,
      });
      return this.#refusal(setting, requester) === undefined;
    } catch (error) {
      if (error instanceof MeshError) return false;
      throw error;
    }
  }

  #refusal(setting: Setting, requester: Requester): string | undefined {
    const read = readSetting(setting);
    return read === undefined ? "it is malformed" : requester.refusal(accessTo(read));
  }

  #witness(digest: string): string {
    const bytes = Buffer.from(WITNESS_DOMAIN + digest);
    return Buffer.from(this.#components.signer.sign(bytes)).toString("base64url");
  }

  #isWitnessed({ witness }: Setting, digest: string): boolean {
    const { isMember, signer } = this.#components;
    if (witness === null || !isMember(witness.node)) return false;
    const bytes = Buffer.from(WITNESS_DOMAIN + digest);
    return signer.verify(witness.node, bytes, Buffer.from(witness.signature, "base64url"));
  }

  #read(id: string): ReadSetting | undefined {
    const setting = this.#enforced.get(id);
    return setting && readSetting(setting);
  }

  #all(): readonly ReadSetting[] {
    return this.#enforced.all().flatMap((setting) => readSetting(setting) ?? []);
  }
}

interface Change {
  readonly id: string;
  readonly value: object | null;
}

function isCleared(value: object | null): value is StopSetting {
  return value !== null && "clearedBy" in value;
}

/** A later stop with the same id gets a higher version, so it wins wherever the earlier one is still known. */
function versionOfStop({ since }: Pick<EmergencyStop, "since">): number {
  return Date.parse(since);
}
