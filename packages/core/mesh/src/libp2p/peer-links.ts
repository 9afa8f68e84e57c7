import type { Connection } from "@libp2p/interface";
import { type Logger, sleep } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type GatingComponents, INTRODUCTION_METHOD, notAllowed, Readiness } from "../gating/readiness.ts";
import { closeConnection, PeerLink, preferredLink } from "./peer-link.ts";
import { ByteBudget } from "./request-assembly.ts";

/** Bytes of requests and answers being received: from one peer, and from all of them. */
const PEER_BUDGET_BYTES = 32 * 1024 * 1024;
const TOTAL_BUDGET_BYTES = 96 * 1024 * 1024;
/** How long the kept one of two connections may take to prove that it works. */
const PROOF_TIMEOUT_MS = 2_000;
const PROOF_POLL_MS = 100;
/** How long requests on the other one may take to end. */
const RETIRE_TIMEOUT_MS = 10_000;

interface Components extends GatingComponents {
  readonly logger: Logger;
}

interface Listeners {
  /** A connection has been introduced; its peer may have others. */
  onReady(link: PeerLink): void;
  onConnected(link: PeerLink): void;
  onDisconnected(peer: NodeId): void;
  /** One of several connections to a peer has closed; this one stays. */
  onDuplicateClosed(kept: PeerLink): void;
}

/** The connections that this peer has, by peer. One is what a peer should have; for a moment it may be more. */
export class PeerLinks {
  readonly #components: Components;
  readonly #listeners: Listeners;
  readonly #self: NodeId;
  readonly #protocol: string;
  readonly #ready = new Map<NodeId, PeerLink[]>();
  readonly #openings = new Map<Connection, Promise<PeerLink>>();
  readonly #budget = new ByteBudget(TOTAL_BUDGET_BYTES);
  readonly #budgets = new WeakMap<Connection, ByteBudget>();
  readonly #readiness = new WeakMap<Connection, Readiness>();
  readonly #stopped = new AbortController();

  constructor(components: Components, self: NodeId, protocol: string, listeners: Listeners) {
    this.#components = components;
    this.#self = self;
    this.#protocol = protocol;
    this.#listeners = listeners;
  }

  /** The connection to use for a peer: the newest, which is the likeliest to work while there are two. */
  of(peer: NodeId): PeerLink | undefined {
    return this.#ready.get(peer)?.findLast((link) => link.open);
  }

  all(): PeerLink[] {
    return [...this.#ready.values()].flat();
  }

  /** What a connection may hold in memory of requests and answers that arrive. */
  budgetOf(connection: Connection): ByteBudget {
    const budget = this.#budgets.get(connection) ?? new ByteBudget(PEER_BUDGET_BYTES, this.#budget);
    this.#budgets.set(connection, budget);
    return budget;
  }

  /** What a connection may carry to this side: nothing but its introduction until that has ended. */
  readinessOf(connection: Connection): Readiness {
    const known = this.#readiness.get(connection);
    if (known !== undefined) return known;
    const readiness = new Readiness(this.#components, connection.remotePeer.toString());
    this.#readiness.set(connection, readiness);
    return readiness;
  }

  /**
   * Takes a new connection. It counts once the peer at its other end speaks the protocol of this mesh and this
   * side's introduction has ended well.
   *
   * @throws MeshError PERMISSION_DENIED when the gater does not let the peer in, or what went wrong otherwise; the
   *   connection is closed then
   */
  open(connection: Connection): Promise<PeerLink> {
    const known = this.#openings.get(connection);
    if (known !== undefined) return known;
    const opening = this.#open(connection);
    this.#openings.set(connection, opening);
    // A caller that waits for it hears of the failure; none has to wait.
    opening.catch(() => undefined);
    return opening;
  }

  async #open(connection: Connection): Promise<PeerLink> {
    const budget = this.budgetOf(connection);
    const link = new PeerLink({ ...this.#components, connection, budget }, this.#protocol);
    connection.addEventListener("close", () => this.#onClose(link), { once: true });
    try {
      await this.#introduce(link);
      // Nothing may come between this and the moment when it counts: what closes before that is not noticed.
      if (!link.open) throw new Error("the connection was closed at once");
    } catch (error) {
      this.#openings.delete(connection);
      this.readinessOf(connection).close();
      link.abort("the connection is of no use");
      throw this.#components.gater.allows(link.peer) ? error : notAllowed(link.peer);
    }
    const others = this.#ready.get(link.peer) ?? [];
    this.#ready.set(link.peer, [...others, link]);
    this.#listeners.onReady(link);
    if (others.length === 0) this.#listeners.onConnected(link);
    else void this.#settleDuplicates(link.peer);
    return link;
  }

  async #introduce(link: PeerLink): Promise<void> {
    if (!this.#components.gater.allows(link.peer)) throw notAllowed(link.peer);
    const caller = await link.caller();
    await this.readinessOf(link.connection).introduce((payload, timeoutMs) =>
      caller.request(INTRODUCTION_METHOD, payload, { timeoutMs }),
    );
  }

  /** To be called at every keep-alive interval. */
  tick(): void {
    for (const link of this.all()) {
      if (link.tick() === "alive") this.#reopen(link);
      else {
        this.#components.logger.info(
          { peer: link.peer, address: link.address },
          "A connection is silent and is given up",
        );
        link.abort("the peer is silent");
      }
    }
  }

  stop(): void {
    this.#stopped.abort(new Error("stopped"));
  }

  #reopen(link: PeerLink): void {
    link.caller().catch((error: unknown) => {
      this.#components.logger.debug(
        { peer: link.peer, error },
        "A peer no longer takes requests; its connection is closed",
      );
      link.abort("the peer no longer takes requests");
    });
  }

  #onClose(link: PeerLink): void {
    this.#openings.delete(link.connection);
    this.readinessOf(link.connection).close();
    const links = this.#ready.get(link.peer);
    if (links === undefined) return;
    const rest = links.filter((other) => other !== link);
    const kept = rest.at(-1);
    if (kept !== undefined) {
      this.#ready.set(link.peer, rest);
      this.#listeners.onDuplicateClosed(kept);
      return;
    }
    this.#ready.delete(link.peer);
    this.#listeners.onDisconnected(link.peer);
  }

  /**
   * Both sides dialled at once, or one side's old connection is dead and it does not know yet: keeps the
   * preferred one when it works, the others when it does not.
   */
  async #settleDuplicates(peer: NodeId): Promise<void> {
    const links = (this.#ready.get(peer) ?? []).map((link) => ({
      link,
      openedAtMs: link.openedAtMs,
      dialler: link.connection.direction === "outbound" ? this.#self : peer,
    }));
    const kept = preferredLink(links)?.link;
    if (kept === undefined) return;
    try {
      if (await this.#works(kept)) {
        for (const { link } of links) if (link !== kept) await this.#retire(link);
      } else kept.abort("a newer connection works and this one does not");
    } catch (error) {
      this.#components.logger.debug({ peer, error }, "The second connection to a peer was not closed");
    }
  }

  async #works(link: PeerLink): Promise<boolean> {
    const askedMs = this.#components.clock.monotonic();
    link.ping();
    return this.#poll(PROOF_TIMEOUT_MS, () => link.heardMs > askedMs);
  }

  async #retire(link: PeerLink): Promise<void> {
    const links = this.#ready.get(link.peer) ?? [];
    // Not when the other side was faster: a connection that is gone must not come back to life here.
    if (!links.includes(link)) return;
    // Moved to the front, so that new requests no longer use it.
    this.#ready.set(link.peer, [link, ...links.filter((other) => other !== link)]);
    await this.#poll(RETIRE_TIMEOUT_MS, () => link.pendingRequests === 0);
    await closeConnection(link.connection);
  }

  async #poll(timeoutMs: number, condition: () => boolean): Promise<boolean> {
    const endMs = this.#components.clock.monotonic() + timeoutMs;
    while (!condition() && this.#components.clock.monotonic() < endMs) {
      await sleep(this.#components.clock, PROOF_POLL_MS, this.#stopped.signal);
    }
    return condition();
  }
}
