import { askPeer, peerMethod, serveMethod } from "@pi-controller/mesh";
import {
  Emitter,
  errorMessage,
  Reconciler,
  rendezvousOrder,
  type Service,
  SingleTimer,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type NodeId, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import type { MeshContext } from "../index.ts";
import type { StateMap } from "../state/index.ts";
import { Receipts } from "./receipts.ts";
import type { Plaintext } from "./sealed-copy.ts";
import { Sealer, type SealerContext } from "./sealer.ts";
import {
  type Candidate,
  digestOfSecret,
  type KeptSecret,
  keptSecretSchema,
  type Placement,
  type PlacementOf,
} from "./secret.ts";

export type SecretsContext = SealerContext &
  Pick<MeshContext, "caughtUp" | "membership" | "network" | "trust">;

export interface SecretsOptions {
  /** Names its requests and receipts. */
  readonly name: string;
  /** The backup part that names its digests, if that has another name. */
  readonly part?: string | undefined;
  /** Sealed, in `secretsFormat`. */
  readonly file: Pick<StateMap<KeptSecret>, "all" | "isUnreadable" | "load" | "onReadable" | "set">;
  readonly placementOf: PlacementOf;
  /** Brings the records behind `placementOf` up to date. It is not called on a node without secrets. */
  readonly prepare?: () => Promise<unknown>;
  /** Whether a node may `fetch` a secret, for the reason that it gives. By default, none may. */
  readonly mayFetch?: (node: NodeId, secret: KeptSecret, reason: unknown) => Promise<boolean>;
  /** What backups get in place of a secret's text, such as a key for one that is too large. Undefined means the text. */
  readonly sealedAs?: (secret: KeptSecret) => readonly Plaintext[] | undefined;
  /** The size of the longest request, 256 KiB by default. */
  readonly maxBytes?: number;
}

const DEFAULT_COPIES = 3;
/** Longer than a restart or an upgrade, and short enough for nodes that restart every night. */
const REPLACE_AFTER_MS = 6 * 3_600_000;
/** How long a node that is offered a secret waits for the record that names it. */
const WAIT_FOR_RECORD_MS = 1_500;
/** How long a user waits for other nodes to store a new secret. */
const WAIT_FOR_COPIES_MS = 2_500;
const TIMEOUT_MS = 5_000;
const MIN_BYTES_PER_MS = 100;
const RETRY = { initialMs: 1_000, maximumMs: 30_000, jitterFraction: 0.2 } as const;

interface Placed extends KeptSecret {
  readonly digest: string;
  readonly placement: Placement;
}

/** Keeps a feature's secrets on the nodes that use them or stand by, and sealed for backups. It erases them everywhere else. See the README. */
export class Secrets implements Service {
  readonly name: string;
  readonly #context: SecretsContext;
  readonly #options: SecretsOptions;
  readonly #methods: ReturnType<typeof methodsOf>;
  readonly #receipts: Receipts;
  readonly #sealer: Sealer;
  readonly #reconciler: Reconciler;
  readonly #substitution: SingleTimer;
  readonly #changed: Emitter<void>;
  readonly #subscriptions = new Subscriptions();
  readonly #stopped = new AbortController();
  /** The digests whose records are being saved. */
  readonly #unnamed = new Set<string>();
  /** When each node was first seen down, by the monotonic clock. */
  #downSinceMs: ReadonlyMap<NodeId, number> = new Map();
  #isStarted = false;
  #isCaughtUp = false;

  constructor(context: SecretsContext, options: SecretsOptions) {
    this.name = `secrets of ${options.name}`;
    this.#context = context;
    this.#options = options;
    this.#methods = methodsOf(options);
    this.#receipts = new Receipts(context, options.name);
    this.#sealer = new Sealer(context, {
      part: options.part ?? options.name,
      plaintexts: () => this.#plaintexts(),
    });
    this.#reconciler = new Reconciler(context, {
      pass: () => this.#reconcile(),
      failureMessage: `Could not place the ${this.name}`,
      retry: RETRY,
    });
    this.#substitution = new SingleTimer(context.clock, () => this.#reconciler.trigger());
    this.#changed = new Emitter((error) =>
      context.logger.error({ error }, `A listener for the ${this.name} failed`),
    );
  }

  /** Never rejects: an unreadable file must not keep the peer from starting. */
  async start(): Promise<void> {
    const { caughtUp, membership, network, trust } = this.#context;
    const { file } = this.#options;
    await Promise.allSettled([file.load()]);
    const reconcile = () => this.#reconciler.trigger();
    this.#subscriptions.add(
      serveMethod(network, this.#methods.offer, (secret, { from }) => this.#receive(from, secret)),
      serveMethod(network, this.#methods.fetch, (request, { from }) => this.#give(from, request)),
      file.onReadable(() => this.update()),
      trust.observe(reconcile),
      membership.observe(reconcile),
    );
    await this.#sealer.start();
    this.#isStarted = true;
    this.update();
    void caughtUp.then(() => {
      this.#isCaughtUp = true;
      reconcile();
    });
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    this.#stopped.abort();
    await Promise.all([this.#reconciler.settled(), this.#sealer.stop()]);
    this.#substitution.cancel();
    this.#receipts.watch([], () => {});
  }

  /** Call it when the result of `placementOf` may have changed. */
  update(): void {
    if (!this.#isStarted) return;
    this.#changed.emit();
    this.#reconciler.trigger();
    this.#sealer.update();
  }

  /** Calls back when a secret has arrived, was erased, or may belong elsewhere. */
  observe(listener: () => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  /** The secrets that this node holds, by digest. None while its file is unreadable. */
  all(): readonly (readonly [string, KeptSecret])[] {
    return this.#options.file.isUnreadable ? [] : this.#options.file.all();
  }

  get(digest: string): KeptSecret | undefined {
    return this.all().find(([each]) => each === digest)?.[1];
  }

  /** Resolves if `all` can be relied on. @throws MeshError UNAVAILABLE */
  load(): Promise<void> {
    return this.#options.file.load();
  }

  /** The members that hold a secret, alive or not, by rank. A node that lacks the secret cannot check their word. */
  holdersOf(digest: string): NodeId[] {
    const { nodes } = this.#context;
    const held = this.get(digest);
    const placement = this.#options.placementOf(this.#candidate(digest));
    const holds = (node: NodeId) =>
      node === nodes.self ? held !== undefined : this.#receipts.has(node, digest, held?.text);
    return this.#ranked(nodes.all().filter(holds), typeof placement === "object" ? placement : {});
  }

  /** The length of its text, which is 0 if no member holds it. */
  lengthOf(digest: string): number {
    return this.get(digest)?.text.length ?? this.#receipts.lengthOf(digest);
  }

  /** Stores a secret durably, or replaces its note. It stays for as long as `placementOf` says. @throws as `StateMap.set` */
  async keep(secret: KeptSecret): Promise<void> {
    await this.#options.file.set(digestOfSecret(secret.text), secret);
    this.update();
  }

  async erase(digest: string): Promise<void> {
    await this.#options.file.set(digest, undefined);
    this.update();
  }

  /** Stores a new secret, then the record that names it, and gives other nodes a moment to store it too. */
  async add(secret: KeptSecret, saveRecord: () => Promise<void>): Promise<void> {
    const digest = digestOfSecret(secret.text);
    this.#unnamed.add(digest);
    try {
      await this.keep(secret);
      await saveRecord();
    } finally {
      this.#unnamed.delete(digest);
      this.update();
    }
    await this.#within(WAIT_FOR_COPIES_MS, (resolve) => void this.#reconciler.caughtUp().then(resolve));
  }

  /** Waits for a condition on this node's secrets and their records. @returns whether it holds in time */
  async until(isMet: () => boolean, timeoutMs: number): Promise<boolean> {
    if (isMet()) return true;
    await this.#within(timeoutMs, (done) =>
      this.observe(() => {
        if (isMet()) done();
      }),
    );
    return isMet();
  }

  /**
   * Asks one node after the other for a secret, which is not stored.
   *
   * @param reasonFor gives the argument of that node's `mayFetch`
   * @throws MeshError UNAVAILABLE, whose message has each node's answer
   */
  async fetch(
    digest: string,
    sources: readonly NodeId[],
    reasonFor: (node: NodeId) => unknown,
  ): Promise<KeptSecret> {
    const { network, nodes } = this.#context;
    const problems: string[] = [];
    for (const node of sources.filter((each) => each !== nodes.self)) {
      try {
        const request = { digest, reason: await reasonFor(node) };
        const limits = this.#limitsFor(Math.min(this.lengthOf(digest), this.#options.maxBytes ?? 0));
        const secret = await askPeer(network, node, this.#methods.fetch, request, limits);
        if (digestOfSecret(secret.text) === digest) return secret;
        problems.push(`${nodes.nameOf(node)}: Its copy is wrong`);
      } catch (error) {
        problems.push(`${nodes.nameOf(node)}: ${errorMessage(error)}`);
      }
    }
    throw new MeshError("UNAVAILABLE", problems.toSorted().join("; ") || "no other node has a copy");
  }

  async #receive(from: NodeId, secret: KeptSecret): Promise<boolean> {
    const digest = digestOfSecret(secret.text);
    await this.load();
    await this.#options.prepare?.();
    const isPlaced = () =>
      typeof this.#options.placementOf({ ...secret, ...this.#candidate(digest) }) === "object";
    if (!(await this.until(isPlaced, WAIT_FOR_RECORD_MS))) return false;
    this.#receipts.expect(from, digest);
    if (this.get(digest) === undefined) await this.keep(secret);
    return true;
  }

  async #give(
    to: NodeId,
    { digest, reason }: { readonly digest: string; readonly reason?: unknown },
  ): Promise<KeptSecret> {
    await this.load();
    const secret = this.get(digest);
    if (secret === undefined) throw new MeshError("NOT_FOUND", "This node does not have the secret");
    if ((await this.#options.mayFetch?.(to, secret, reason)) === true) return secret;
    throw new MeshError(
      "PERMISSION_DENIED",
      "Could not confirm that the requesting node may have the secret",
    );
  }

  async #reconcile(): Promise<void> {
    const { nodes } = this.#context;
    const { file, placementOf } = this.#options;
    // Otherwise the other holders would leave its duties to this node, such as sending alerts.
    if (file.isUnreadable) await this.#receipts.publish(new Map());
    await this.#prepare();
    // The record of a secret may be among the changes that this node has missed.
    for (const [digest, secret] of this.#isCaughtUp ? this.all() : [])
      if (!this.#unnamed.has(digest) && placementOf({ digest, ...secret, isHeld: true }) === undefined)
        await this.erase(digest);
    const placed = this.#placed();
    await this.#receipts.publish(new Map(placed.map(({ digest, text }) => [digest, text])));
    const watched = placed.length === 0 ? [] : nodes.all();
    this.#receipts.watch(watched, () => this.#reconciler.trigger());
    this.#watchOutages(watched.filter((node) => node !== nodes.self));
    for (const secret of placed) {
      const alive = this.holdersOf(secret.digest).filter((node) => nodes.isAlive(node));
      const before = alive.slice(0, Math.max(alive.indexOf(nodes.self), 0));
      if (before.length === 0) await this.#spread(secret);
      else if (this.#isSurplus(secret, before)) await this.erase(secret.digest);
    }
    if (placed.length > 0 && this.#receipts.isExpecting) this.#reconciler.retryLater();
  }

  /** The duty of the first holder that is alive. */
  async #spread(secret: Placed): Promise<void> {
    const { clock, nodes } = this.#context;
    const { copies = DEFAULT_COPIES, recipients = [] } = secret.placement;
    const lacking = () => {
      const holders = this.holdersOf(secret.digest);
      return nodes.all().filter((node) => !holders.includes(node) && nodes.isAlive(node));
    };
    const counts = (node: NodeId) =>
      clock.monotonic() - (this.#downSinceMs.get(node) ?? Infinity) < REPLACE_AFTER_MS;
    const isShort = () => this.holdersOf(secret.digest).filter(counts).length < copies;
    const offers = lacking().flatMap((node) => (recipients.includes(node) ? this.#offer(node, secret) : []));
    await Promise.all(offers);
    if (!isShort()) return;
    for (const node of this.#ranked(lacking(), {}))
      if (!recipients.includes(node) && isShort()) await this.#offer(node, secret);
  }

  async #offer(node: NodeId, { digest, note, text }: Placed): Promise<void> {
    const { logger, network } = this.#context;
    const limits = this.#limitsFor(text.length);
    const isStored = await askPeer(network, node, this.#methods.offer, { text, note }, limits).catch(
      (error: unknown) => logger.debug({ error, node }, `Could not offer one of the ${this.name}`),
    );
    if (isStored === true) this.#receipts.expect(node, digest);
    else this.#reconciler.retryLater();
  }

  /** Both sides of a split may have chosen holders. @param before the live holders that rank before this node */
  #isSurplus({ placement }: Placed, before: readonly NodeId[]): boolean {
    const { copies = DEFAULT_COPIES, isUsedHere = false, recipients = [] } = placement;
    if (isUsedHere || recipients.includes(this.#context.nodes.self)) return false;
    return copies > 0 ? before.length >= copies : before.some((node) => recipients.includes(node));
  }

  /** Sets a timer for the moment at which the next node that is down would need a substitute. */
  #watchOutages(others: readonly NodeId[]): void {
    const { clock, nodes } = this.#context;
    const nowMs = clock.monotonic();
    const down = others.filter((node) => !nodes.isAlive(node));
    this.#downSinceMs = new Map(down.map((node) => [node, this.#downSinceMs.get(node) ?? nowMs]));
    const delays = [...this.#downSinceMs.values()]
      .map((sinceMs) => sinceMs + REPLACE_AFTER_MS - nowMs)
      .filter((delayMs) => delayMs > 0);
    if (delays.length > 0) this.#substitution.set(Math.min(...delays));
    else this.#substitution.cancel();
  }

  async #plaintexts(): Promise<Plaintext[]> {
    await this.#prepare();
    return this.#placed().flatMap(
      (secret) =>
        this.#options.sealedAs?.(secret) ?? [{ digest: secret.digest, content: Buffer.from(secret.text) }],
    );
  }

  async #prepare(): Promise<void> {
    await this.load();
    if (this.all().length > 0) await this.#options.prepare?.();
  }

  #placed(): Placed[] {
    return this.all().flatMap(([digest, secret]) => {
      const placement = this.#options.placementOf({ digest, ...secret, isHeld: true });
      return typeof placement === "object" ? [{ digest, ...secret, placement }] : [];
    });
  }

  #candidate(digest: string): Candidate {
    const held = this.get(digest);
    return { digest, ...held, isHeld: held !== undefined };
  }

  /** The order is the same for all of a feature's secrets, so that as few nodes as possible have any. */
  #ranked(nodes: readonly NodeId[], { recipients = [] }: Placement): NodeId[] {
    const first = recipients.filter((node) => nodes.includes(node));
    return [...new Set([...first, ...rendezvousOrder(`${this.#options.name}\0`, nodes)])];
  }

  #limitsFor(length: number) {
    return { timeoutMs: TIMEOUT_MS + Math.floor(length / MIN_BYTES_PER_MS), signal: this.#stopped.signal };
  }

  /** Resolves when `subscribe` calls back, or after the time. */
  async #within(timeoutMs: number, subscribe: (done: () => void) => Unsubscribe | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#context.clock.setTimer(resolve, timeoutMs);
    const unsubscribe = subscribe(resolve);
    await promise;
    timer.cancel();
    unsubscribe?.();
  }
}

const fetchSchema = z.object({ digest: sha256Schema, reason: z.unknown().optional() });
const isStoredSchema = z.boolean();

function methodsOf({ maxBytes = 256 * 1024, name }: SecretsOptions) {
  return {
    offer: peerMethod({
      name: `${name}.offer-secret`,
      input: keptSecretSchema,
      output: isStoredSchema,
      maxRequestBytes: maxBytes,
    }),
    fetch: peerMethod({
      name: `${name}.fetch-secret`,
      input: fetchSchema,
      output: keptSecretSchema,
      maxRequestBytes: 16 * 1024,
      maxResponseBytes: maxBytes,
    }),
  };
}
