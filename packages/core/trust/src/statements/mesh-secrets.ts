import type { NetworkKeys } from "@pi-controller/mesh";
import { Emitter, type Logger, type Service, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { fromBase64Url, type NodeKey, seal, toBase64Url, unseal } from "../crypto/index.ts";
import { MESH_SECRET_BYTES, type MeshSecret, meshSecretContext } from "./building/mesh-secrets.ts";
import {
  diallingOrder,
  isContested,
  missingFrom,
  type NamedSecret,
  named,
  ringOf,
  type SecretName,
} from "./secret-ring.ts";
import type { StatementOf } from "./statements.ts";
import type { Trust } from "./trust.ts";
import type { TrustStore } from "./trust-store.ts";

/** Limit on peers with a dial counter. When it is reached, all counters are reset. */
const MAX_DIALLED = 4_096;

/** X25519. */
const BOX_KEY_BYTES = 32;

export interface MeshSecretsComponents {
  readonly trust: Pick<Trust, "view" | "observe">;
  readonly node: NodeKey;
  readonly store: Pick<TrustStore, "secrets" | "keepSecrets">;
  readonly logger: Logger;
}

export interface MeshSecretsOptions {
  /** Derives a discovery tag from a secret. The mesh package's `discoveryTag` implements this. */
  readonly tagOf: (secret: Uint8Array) => string;
}

/**
 * Manages the secrets that all members share. It opens those sealed to this node, keeps older ones while members
 * still need them, and supplies the keys of the network cipher.
 */
export class MeshSecrets implements Service, NetworkKeys {
  readonly name = "mesh secrets";
  readonly #components: MeshSecretsComponents;
  readonly #options: MeshSecretsOptions;
  readonly #changed: Emitter<void>;
  readonly #missingChanged: Emitter<void>;
  #secrets: readonly NamedSecret[] = [];
  #missing: readonly SecretName[] = [];
  #acknowledged: ReadonlyMap<NodeId, SecretName> = new Map();
  /**
   * The encapsulated key of each opened box, by the secret's tag. Stored with the secrets so that startup need not load
   * HPKE, which uses as much memory as this whole package.
   */
  readonly #boxes = new Map<string, string>();
  /** Dial attempts per peer, so that each attempt tries a different secret. */
  readonly #dialled = new Map<NodeId | undefined, number>();
  /** Whether the last save failed. */
  #isUnsaved = false;
  #opening: Promise<void> = Promise.resolve();
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: MeshSecretsComponents, options: MeshSecretsOptions) {
    this.#components = components;
    this.#options = options;
    const onError = (error: unknown) => components.logger.error({ error }, "A mesh secret listener failed");
    this.#changed = new Emitter(onError);
    this.#missingChanged = new Emitter(onError);
  }

  /**
   * @throws MeshError DATA_LOSS if this node cannot open any mesh secret, since it could reach no peer and must not
   *   fall back to running without the cipher; also the store's errors
   */
  async start(): Promise<void> {
    const { store, trust } = this.#components;
    this.#secrets = store.secrets().flatMap(({ epoch, sealed }) => this.#unsealed(epoch, sealed));
    this.#unsubscribe = trust.observe(() => {
      this.#opening = this.#opening.then(() => this.#open());
    });
    await this.#open();
    if (this.newest === undefined) {
      throw new MeshError("DATA_LOSS", "This node cannot decrypt any mesh secret. Enrol it again");
    }
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.();
    await this.#opening;
  }

  /** The newest one that this node has; undefined before it has any. */
  get newest(): NamedSecret | undefined {
    return this.#secrets[0];
  }

  /** The secrets that are still in use, newest first. */
  get ring(): readonly NamedSecret[] {
    return this.#secrets;
  }

  /** The older secrets that some member still uses, and that this node lacks. */
  get missing(): readonly SecretName[] {
    return this.#missing;
  }

  /**
   * Whether both sides of a partition started the newest epoch. A new epoch resolves this the next time the authority
   * is unsealed.
   */
  get contested(): boolean {
    return isContested(this.#secrets, this.#acknowledged);
  }

  /** Resolves when the current trust view has been processed. */
  settled(): Promise<void> {
    return this.#opening;
  }

  /** Calls back when the ring changes. */
  observe(listener: () => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  /** Calls back when `missing` changes. */
  observeMissing(listener: () => void): Unsubscribe {
    return this.#missingChanged.on(listener);
  }

  /** Keeps a secret if its epoch and tag are those of a missing one. */
  addMissing(secret: MeshSecret): void {
    if (secret.secret.byteLength !== MESH_SECRET_BYTES) return;
    const found = named(secret);
    if (this.#missing.some(({ epoch, tag }) => epoch === found.epoch && tag === found.tag)) {
      this.#keep([found, ...this.#secrets]);
    }
  }

  accepted(): readonly Uint8Array[] {
    return this.#secrets.map(({ secret }) => secret);
  }

  dialling(peer: NodeId | undefined): Uint8Array | undefined {
    const acknowledged = peer === undefined ? undefined : this.#acknowledged.get(peer);
    const order = diallingOrder(this.#secrets, acknowledged);
    const attempt = this.#dialled.get(peer) ?? 0;
    if (order.length > 1) {
      if (this.#dialled.size >= MAX_DIALLED) this.#dialled.clear();
      this.#dialled.set(peer, attempt + 1);
    } else this.#dialled.delete(peer);
    return order[attempt % Math.max(1, order.length)]?.secret;
  }

  /** The discovery tags. Announce the first one, and look for all. */
  tags(): readonly string[] {
    return this.#secrets.map(({ secret }) => this.#options.tagOf(secret));
  }

  /** Records which secret each member is known to have. */
  setAcknowledged(acknowledged: ReadonlyMap<NodeId, SecretName>): void {
    this.#acknowledged = acknowledged;
    this.#keep(this.#secrets);
  }

  async #open(): Promise<void> {
    const { trust, node, logger } = this.#components;
    const statement = trust.view.meshSecrets.get(node.node);
    try {
      this.#keep([...(await this.#openNew(statement)), ...this.#secrets]);
    } catch (error) {
      logger.error({ error, epoch: statement?.epoch }, "Failed to decrypt or store the mesh secret");
    }
  }

  /** Opens a statement's secret, unless it is already known or its epoch has ended. */
  async #openNew(statement: StatementOf<"mesh-secret"> | undefined): Promise<NamedSecret[]> {
    const { node } = this.#components;
    if (statement === undefined || statement.epoch < (this.newest?.epoch ?? 0)) return [];
    const { epoch, box } = statement;
    if (this.#secrets.some(({ tag }) => this.#boxes.get(tag) === box.encapsulated)) return [];
    const secret = await node.box.open(box, meshSecretContext(node.node, epoch));
    if (secret.byteLength !== MESH_SECRET_BYTES)
      throw new MeshError("DATA_LOSS", "The mesh secret has the wrong length");
    const found = named({ epoch, secret });
    this.#boxes.set(found.tag, box.encapsulated);
    return this.#secrets.some(({ tag }) => tag === found.tag) ? [] : [found];
  }

  #keep(known: readonly NamedSecret[]): void {
    const { trust, node } = this.#components;
    const others = [...trust.view.members.keys()].filter((member) => member !== node.node);
    this.#setRing(ringOf(known, others, this.#acknowledged));
    const before = this.#missing;
    this.#missing = missingFrom(this.#secrets, others, this.#acknowledged);
    if (!haveSameTags(before, this.#missing)) this.#missingChanged.emit();
  }

  #setRing(ring: readonly NamedSecret[]): void {
    const isSame = haveSameTags(ring, this.#secrets);
    if (!isSame || this.#isUnsaved) this.#save(ring);
    if (isSame) return;
    for (const tag of this.#boxes.keys()) {
      if (!ring.some((kept) => kept.tag === tag)) this.#boxes.delete(tag);
    }
    this.#secrets = ring;
    this.#changed.emit();
  }

  /** If the disk is full, the secrets stay in memory, and a restart recovers the newest from its statement. */
  #save(ring: readonly NamedSecret[]): void {
    const { logger, node, store } = this.#components;
    try {
      store.keepSecrets(
        ring.map(({ epoch, secret, tag }) => ({
          epoch,
          sealed: seal(node.storageKey, withBox(secret, this.#boxes.get(tag)), this.#subject(epoch)),
        })),
      );
      this.#isUnsaved = false;
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      if (!this.#isUnsaved) {
        logger.warn({ error }, "Failed to save the mesh secrets to disk; keeping them in memory");
      }
      this.#isUnsaved = true;
    }
  }

  #unsealed(epoch: number, sealed: string): NamedSecret[] {
    const { node, logger } = this.#components;
    try {
      const stored = unseal(node.storageKey, sealed, this.#subject(epoch));
      const secret = named({ epoch, secret: stored.slice(0, MESH_SECRET_BYTES) });
      if (stored.byteLength > MESH_SECRET_BYTES) {
        this.#boxes.set(secret.tag, toBase64Url(stored.subarray(MESH_SECRET_BYTES)));
      }
      return [secret];
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      logger.warn({ error, epoch }, "Failed to decrypt a stored mesh secret");
      return [];
    }
  }

  #subject(epoch: number): string {
    return `mesh-secret ${this.#components.trust.view.meshId} ${epoch}`;
  }
}

function haveSameTags(one: readonly SecretName[], other: readonly SecretName[]): boolean {
  return one.length === other.length && one.every(({ tag }, index) => tag === other[index]?.tag);
}

/** A secret as it is stored: followed by the encapsulated key of the box that it came in, when that is known. */
function withBox(secret: Uint8Array, encapsulated: string | undefined): Uint8Array {
  const box = encapsulated === undefined ? undefined : fromBase64Url(encapsulated, BOX_KEY_BYTES);
  return box === undefined ? secret : new Uint8Array([...secret, ...box]);
}
