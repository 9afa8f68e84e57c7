import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import { type Seal, SealedCollection } from "../owner/records/sealing.ts";
import { isCleared, isStopKey, readStop, type Setting, settingsCollection, winsTie } from "./setting.ts";

/** How many cleared stops are remembered after leaving the mesh document, since an old card image may revive one. */
const MAX_CLEARED = 64;
/** Marks that this node no longer accepts unsigned settings. */
const MARK: Setting = { id: "signed", version: 0, value: null, signature: null, witness: null };

/** The mesh-wide stops that a node enforces, stored in its own document. Only records with its MAC are trusted. */
export class EnforcedSettings {
  readonly #own: WritableDocument;
  readonly #sealed: SealedCollection<Setting>;
  readonly #settings = new Map<string, Setting>();
  /** Pending disk writes; undefined means a deletion. */
  readonly #unsaved = new Map<string, Setting | undefined>();
  /** Ids of settings that are in effect, but must not be saved yet. */
  readonly #deferred = new Set<string>();
  #isRead = false;
  #isMarked = false;

  constructor(components: { readonly own: WritableDocument; readonly seal: Seal }) {
    this.#own = components.own;
    this.#sealed = new SealedCollection(components.seal, settingsCollection);
  }

  get isRead(): boolean {
    return this.#isRead;
  }

  /** Whether this node has switched to signed settings, after which it accepts no others. */
  get isMarked(): boolean {
    return this.#isMarked;
  }

  read(): void {
    this.#isRead = true;
    for (const { record } of this.#sealed.in(this.#own).values()) {
      if (record.id === MARK.id) this.#isMarked = true;
      else this.#settings.set(record.id, record);
    }
  }

  get(id: string): Setting | undefined {
    return this.#settings.get(id);
  }

  all(): readonly Setting[] {
    return [...this.#settings.values()].filter(({ id }) => isStopKey(id));
  }

  /** The quotas and the policy that this node enforced before they were resources. */
  formerLimits(): readonly Setting[] {
    return [...this.#settings.values()].filter(({ id }) => !isStopKey(id));
  }

  /** Whether a setting supersedes the current one. */
  isNews(setting: Setting): boolean {
    const known = this.#settings.get(setting.id);
    if (known === undefined || setting.version > known.version) return true;
    return setting.version === known.version && winsTie(setting, known);
  }

  /** The settings that the mesh document lacks, or has in an older version. */
  lostFrom(mesh: ReadonlyDocument): Setting[] {
    const stored = mesh.collection(settingsCollection);
    return this.all().filter((setting) => {
      const found = stored.get(setting.id);
      // A cleared stop is needed only to override an older version.
      if (found === undefined) return setting.version > 0 && !isCleared(setting.value);
      return found.version < setting.version;
    });
  }

  /**
   * @param options.isDeferred keeps it off the disk until `releaseDeferred`
   * @returns whether the setting has newly taken effect
   */
  take(setting: Setting, { isDeferred = false } = {}): boolean {
    if (!this.isNews(setting)) return false;
    this.#settings.set(setting.id, setting);
    if (isDeferred) this.#deferred.add(setting.id);
    else this.#unsaved.set(setting.id, setting);
    return true;
  }

  /** Replaces only the signature. A deferred setting stays off the disk. */
  renew({ id, signature }: Setting): void {
    const known = this.#settings.get(id);
    if (known === undefined) return;
    const renewed = { ...known, signature };
    this.#settings.set(id, renewed);
    if (!this.#deferred.has(id)) this.#unsaved.set(id, renewed);
  }

  /** Lets the next `save` write the deferred settings. @returns whether there were any */
  releaseDeferred(): boolean {
    const ids = [...this.#deferred];
    this.#deferred.clear();
    for (const id of ids) this.#unsaved.set(id, this.#settings.get(id));
    return ids.length > 0;
  }

  /** @throws as `WritableDocument.transact`; the mark is then saved with the next change */
  async mark(): Promise<void> {
    if (this.#isMarked) return;
    this.#unsaved.set(MARK.id, MARK);
    await this.save();
    this.#isMarked = true;
  }

  /** @throws as `WritableDocument.transact`; the pending writes are then saved with the next change */
  async save(): Promise<void> {
    if (!this.#isMarked) this.#unsaved.set(MARK.id, MARK);
    const changes = [...this.#unsaved];
    if (changes.length === 0) return;
    await this.#own.transact((transaction) => {
      for (const [id, setting] of changes) {
        if (setting === undefined) transaction.delete(this.#sealed.collection, id);
        else transaction.put(this.#sealed.collection, id, this.#sealed.close(setting));
      }
    });
    this.#isMarked = true;
    for (const [id, setting] of changes) if (this.#unsaved.get(id) === setting) this.#unsaved.delete(id);
  }

  /** Stops that were cleared, the oldest first. */
  cleared(): readonly Setting[] {
    const cleared = this.all().flatMap((setting) => {
      const stop = readStop(setting);
      return stop?.clearedBy === undefined ? [] : [{ setting, since: stop.since }];
    });
    return cleared.toSorted((one, other) => (one.since < other.since ? -1 : 1)).map(({ setting }) => setting);
  }

  /**
   * Drops the oldest cleared stops; `save` persists that.
   *
   * @param isPublished whether a stop is still in the mesh document
   */
  forgetCleared(isPublished: (id: string) => boolean): void {
    const retired = this.cleared().filter(({ id }) => !isPublished(id));
    for (const { id } of retired.slice(0, -MAX_CLEARED)) {
      this.#settings.delete(id);
      this.#unsaved.set(id, undefined);
    }
  }
}
