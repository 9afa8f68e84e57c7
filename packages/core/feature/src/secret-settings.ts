import { Emitter, SerialQueue, type Unsubscribe } from "@pi-controller/runtime";
import { hasSeen } from "./lineage.ts";
import type { StateMap } from "./state/index.ts";
import {
  type Versioned,
  VersionedCollection,
  type VersionedCollectionComponents,
  type VersionedCollectionOptions,
} from "./versioned-collection.ts";

/** A record that this node has accepted, with its secret if this node has that. */
export interface SecretEntry<Stored, Secret> {
  readonly record: Stored;
  readonly secret?: Secret | undefined;
  /** The secrets of its lost edits, until those are restored or discarded. */
  readonly lostSecrets?: Secret[] | undefined;
}

export interface WithSecret extends Versioned {
  /** Null if the record has no secret. */
  readonly secretDigest: string | null;
}

export interface SecretSettingsOptions<Stored extends WithSecret, Secret>
  extends Omit<VersionedCollectionOptions<Stored>, "copy" | "onReconciled"> {
  readonly file: Pick<StateMap<SecretEntry<Stored, Secret>>, "all" | "load" | "set">;
  /** Must cover a salt that is part of the secret. Otherwise members could test guesses against the record. */
  readonly digestOfSecret: (secret: Secret) => string;
}

/**
 * Signed settings that have a secret. The mesh document carries only its digest. This node stores a secret in an encrypted
 * file for as long as the newest record has that digest. A placement from `secret-placement.ts` gets it to other nodes;
 * without one it stays on this node.
 */
export class SecretSettings<Stored extends WithSecret, Secret> {
  readonly records: VersionedCollection<Stored>;
  readonly #options: SecretSettingsOptions<Stored, Secret>;
  readonly #writes = new SerialQueue();
  readonly #changed: Emitter<void>;
  /** Lets a new record and its secret share one write, so that a power cut cannot separate them. */
  readonly #arriving = new WeakMap<Stored, Secret | undefined>();

  constructor(components: VersionedCollectionComponents, options: SecretSettingsOptions<Stored, Secret>) {
    this.#options = options;
    this.#changed = new Emitter((error) =>
      components.logger.error({ error }, `A listener for ${options.collection.name} failed`),
    );
    this.records = new VersionedCollection(components, {
      ...options,
      copy: {
        all: () => this.all().map(({ record }) => record),
        get: (key) => this.get(key)?.record,
        put: (key, record) => this.#update(key, (entry) => this.#replaced(entry, record)),
      },
      onReconciled: () => this.#eraseSettledSecrets(),
    });
  }

  load(): Promise<void> {
    return this.#options.file.load();
  }

  /** Calls back when a record or a secret has been stored or dropped. */
  observe(listener: () => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  /** Includes deletions. */
  all(): readonly SecretEntry<Stored, Secret>[] {
    return this.#options.file.all().map(([, entry]) => entry);
  }

  get(key: string): SecretEntry<Stored, Secret> | undefined {
    // Not `file.get`, since a key may be "constructor".
    return this.#options.file.all().find(([each]) => each === key)?.[1];
  }

  /** Finds a secret of the current record, or of a lost edit. */
  secretWith(key: string, digest: string): Secret | undefined {
    const { lostSecrets = [], secret } = this.get(key) ?? {};
    return [secret, ...lostSecrets].find(
      (each) => each !== undefined && this.#options.digestOfSecret(each) === digest,
    );
  }

  /**
   * Stores a trusted record unless this node has a newer one, and the secret if it matches the winner.
   *
   * @returns whether this node now has the secret that the record names
   */
  async keep(record: Stored, secret: Secret | undefined): Promise<boolean> {
    const key = this.#options.keyOf(record);
    this.#arriving.set(record, secret);
    await this.records.keep(record).finally(() => this.#arriving.delete(record));
    await this.#update(
      key,
      (entry) => entry && { ...entry, secret: this.#secretOf(entry.record, [entry.secret, secret]) },
    );
    const entry = this.get(key);
    return entry?.secret !== undefined && entry.record.secretDigest === record.secretDigest;
  }

  /** Erases this node's copy of a secret, unless the record has changed. */
  drop(record: Stored): Promise<void> {
    return this.#update(this.#options.keyOf(record), (entry) =>
      entry?.record === record ? { ...entry, secret: undefined } : entry,
    );
  }

  #replaced(entry: SecretEntry<Stored, Secret> | undefined, record: Stored): SecretEntry<Stored, Secret> {
    const lost = [...(entry?.lostSecrets ?? [])];
    if (entry?.secret !== undefined && !hasSeen(record, entry.record)) lost.push(entry.secret);
    const secret = this.#secretOf(record, [entry?.secret, this.#arriving.get(record), ...lost]);
    return withLostSecrets({ record, secret }, lost);
  }

  async #eraseSettledSecrets(): Promise<void> {
    const { digestOfSecret, keyOf } = this.#options;
    const isNeeded = (secret: Secret): boolean =>
      // An unverified record may be the one that restores it.
      [...this.records.lost.open().map(({ record }) => record), ...this.records.unverified()].some(
        ({ secretDigest }) => secretDigest === digestOfSecret(secret),
      );
    for (const { lostSecrets, record } of this.all()) {
      if (lostSecrets === undefined || lostSecrets.every(isNeeded)) continue;
      await this.#update(
        keyOf(record),
        (entry) => entry && withLostSecrets(entry, entry.lostSecrets?.filter(isNeeded) ?? []),
      );
    }
  }

  #secretOf(record: Stored, candidates: readonly (Secret | undefined)[]): Secret | undefined {
    const { digestOfSecret, isDeletion } = this.#options;
    const matches = (secret: Secret | undefined) =>
      secret !== undefined && digestOfSecret(secret) === record.secretDigest;
    return isDeletion(record) ? undefined : candidates.find(matches);
  }

  #update(
    key: string,
    change: (entry: SecretEntry<Stored, Secret> | undefined) => SecretEntry<Stored, Secret> | undefined,
  ): Promise<void> {
    return this.#writes.run(async () => {
      const before = this.get(key);
      const after = change(before);
      const fields = ["record", "secret", "lostSecrets"] as const;
      if (fields.every((field) => after?.[field] === before?.[field])) return;
      await this.#options.file.set(key, after);
      this.#changed.emit();
    });
  }
}

function withLostSecrets<Stored, Secret>(
  { record, secret }: SecretEntry<Stored, Secret>,
  lostSecrets: Secret[],
): SecretEntry<Stored, Secret> {
  return lostSecrets.length === 0 ? { record, secret } : { record, secret, lostSecrets };
}
