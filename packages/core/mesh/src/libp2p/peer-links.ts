import type { Connection, StreamMuxer } from "@libp2p/interface";
import { type Logger, sleep } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Probation } from "../gating/probation.ts";
import {
  ConnectionReadiness,
  type GatingComponents,
  INTRODUCTION_METHOD,
  notAllowed,
} from "../gating/readiness.ts";
import { machineOf } from "./dial-plan.ts";
import { ByteBudget } from "./payload-assembler.ts";
import { closeConnection, PeerLink, preferredLink } from "./peer-link.ts";

/** Limits on the bytes of incoming requests and responses: per peer, and in total. */
const PEER_BUDGET_BYTES = 32 * 1024 * 1024;
const TOTAL_BUDGET_BYTES = 96 * 1024 * 1024;
/** The limit for a peer on probation, which only has to send a few statements. */
const PROBATION_BUDGET_BYTES = 64 * 1024;
/** A peer on probation needs one request stream in each direction. */
const MAX_PROBATION_STREAMS = 8;
/** How long the preferred one of two connections has to answer a ping. */
export const PROOF_TIMEOUT_MS = 2_000;
const PROOF_POLL_MS = 100;
/** How long requests on the other connection have to finish. */
const RETIRE_TIMEOUT_MS = 10_000;
/** How long the other side gets to stop sending requests on it. */
export const RETIRE_GRACE_MS = 500;

interface Components extends GatingComponents {
  readonly logger: Logger;
  readonly probation: Pick<Probation, "run">;
}

interface Listeners {
  /** A connection has been introduced; its peer may have others. */
  onReady(link: PeerLink): void;
  onConnected(link: PeerLink): void;
  onDisconnected(last: PeerLink): void;
  /** A duplicate connection has closed, and `kept` remains. */
  onDuplicateClosed(kept: PeerLink): void;
}

/**
 * The open connections, by peer. Each peer normally has one, but may briefly have more. Circuits are introduced and pinged
 * like the others, but neither listed nor reported.
 */
export class PeerLinks {
  readonly #components: Components;
  readonly #listeners: Listeners;
  readonly #self: NodeId;
  readonly #protocol: string;
  readonly #ready = new Map<NodeId, PeerLink[]>();
  readonly #circuits = new Set<PeerLink>();
  readonly #openings = new Map<Connection, Promise<PeerLink>>();
  readonly #budget = new ByteBudget(() => TOTAL_BUDGET_BYTES);
  readonly #budgets = new WeakMap<Connection, ByteBudget>();
  readonly #readiness = new WeakMap<Connection, ConnectionReadiness>();
  /** The number of incoming requests that are being answered. */
  readonly #serving = new WeakMap<Connection, number>();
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

  /** A connection's memory budget for incoming requests and responses. */
  budgetOf(connection: Connection): ByteBudget {
    const peer = connection.remotePeer.toString();
    const limitBytes = () =>
      this.#components.gater.allows(peer) ? PEER_BUDGET_BYTES : PROBATION_BUDGET_BYTES;
    const budget = this.#budgets.get(connection) ?? new ByteBudget(limitBytes, this.#budget);
    this.#budgets.set(connection, budget);
    return budget;
  }

  /** The gate that admits only introduction traffic on a connection until the introduction completes. */
  readinessOf(connection: Connection): ConnectionReadiness {
    const known = this.#readiness.get(connection);
    if (known !== undefined) return known;
    const readiness = new ConnectionReadiness(this.#components, connection.remotePeer.toString());
    this.#readiness.set(connection, readiness);
    return readiness;
  }

  /**
   * Resolves when an inbound stream other than a request stream may be read. Its data is buffered until then.
   *
   * @throws MeshError PERMISSION_DENIED for a peer on probation, which needs no such stream; as `ConnectionReadiness.whenReady`
   */
  async admitStream(connection: Connection): Promise<void> {
    const readiness = this.readinessOf(connection);
    if (!this.#components.gater.allows(readiness.peer)) throw notAllowed(readiness.peer);
    await readiness.whenReady();
  }

  /** Answers an incoming request. Its connection is not closed as a duplicate in the meantime. */
  async serve<T>(connection: Connection, answer: () => Promise<T>): Promise<T> {
    this.#serving.set(connection, this.#servedOn(connection) + 1);
    try {
      return await answer();
    } finally {
      this.#serving.set(connection, this.#servedOn(connection) - 1);
    }
  }

  #servedOn(connection: Connection): number {
    return this.#serving.get(connection) ?? 0;
  }

  /**
   * Sets up a new connection. It is registered once the peer has negotiated this mesh's protocol and this
   * side's introduction has succeeded.
   *
   * @throws MeshError PERMISSION_DENIED if the gater rejects the peer, or any other setup error. The
   * connection is then closed
   */
  open(connection: Connection): Promise<PeerLink> {
    const known = this.#openings.get(connection);
    if (known !== undefined) return known;
    const opening = this.#open(connection);
    this.#openings.set(connection, opening);
    // Callers that await it still see the failure, but awaiting is optional.
    opening.catch(() => undefined);
    return opening;
  }

  async #open(connection: Connection): Promise<PeerLink> {
    const budget = this.budgetOf(connection);
    const link = new PeerLink({ ...this.#components, connection, budget }, this.#protocol);
    connection.addEventListener("close", () => this.#onClose(link), { once: true });
    if (!this.#components.gater.allows(link.peer)) this.#limitStreams(link);
    const opener =
      connection.direction === "outbound" ? "self" : { host: machineOf(connection.remoteAddr.toString()) };
    try {
      await this.#components.probation.run(link.peer, opener, () => this.#introduce(link));
      // No await may come between this check and the registration, or a close in between would be missed.
      if (!link.open) throw new Error("the connection was closed immediately");
    } catch (error) {
      this.#openings.delete(connection);
      this.readinessOf(connection).close();
      link.abort("the connection could not be set up");
      throw this.#components.gater.allows(link.peer) ? error : notAllowed(link.peer);
    }
    if (!connection.direct) {
      this.#circuits.add(link);
      return link;
    }
    const others = this.#ready.get(link.peer) ?? [];
    this.#ready.set(link.peer, [...others, link]);
    this.#listeners.onReady(link);
    if (others.length === 0) this.#listeners.onConnected(link);
    else void this.#settleDuplicates(link.peer);
    return link;
  }

  /** Listens to the muxer, which libp2p does not expose, because no public hook sees a stream that never names a protocol. */
  #limitStreams(link: PeerLink): void {
    const { muxer } = link.connection as Connection & { readonly muxer: StreamMuxer };
    muxer.addEventListener("stream", () => {
      if (muxer.streams.length > MAX_PROBATION_STREAMS && !this.#components.gater.allows(link.peer))
        link.abort("the peer opened too many streams on probation");
    });
  }

  async #introduce(link: PeerLink): Promise<void> {
    const caller = await link.caller();
    await this.readinessOf(link.connection).introduce((payload, timeoutMs) =>
      caller.request(INTRODUCTION_METHOD, payload, { timeoutMs }),
    );
  }

  /** Call at every keep-alive interval. */
  tick(): void {
    for (const link of [...this.all(), ...this.#circuits]) {
      if (link.tick() === "alive") this.#reopen(link);
      else {
        this.#components.logger.info(
          { peer: link.peer, address: link.address },
          "Closing a connection that stopped responding",
        );
        link.abort("the peer is not responding");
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
        "Closing the connection to a peer that no longer accepts requests",
      );
      link.abort("the peer no longer accepts requests");
    });
  }

  #onClose(link: PeerLink): void {
    this.#openings.delete(link.connection);
    this.readinessOf(link.connection).close();
    this.#circuits.delete(link);
    const links = this.#ready.get(link.peer);
    if (links === undefined || !link.connection.direct) return;
    const rest = links.filter((other) => other !== link);
    const kept = rest.at(-1);
    if (kept !== undefined) {
      this.#ready.set(link.peer, rest);
      this.#listeners.onDuplicateClosed(kept);
      return;
    }
    this.#ready.delete(link.peer);
    this.#listeners.onDisconnected(link);
  }

  /**
   * Resolves duplicates, which arise from simultaneous dials or from a dead connection that one side has not
   * noticed yet. Keeps the preferred connection if it works, and the others if not.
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
      } else kept.abort("this connection stopped working and was replaced by a newer one");
    } catch (error) {
      this.#components.logger.debug({ peer, error }, "Could not close a duplicate connection to a peer");
    }
  }

  async #works(link: PeerLink): Promise<boolean> {
    const askedMs = this.#components.clock.monotonic();
    link.ping();
    return this.#poll(PROOF_TIMEOUT_MS, () => link.heardMs > askedMs);
  }

  async #retire(link: PeerLink): Promise<void> {
    const links = this.#ready.get(link.peer) ?? [];
    // The other side may have closed it first, and a closed connection must not be re-added.
    if (!links.includes(link)) return;
    // Moved to the front, so that new requests no longer use it.
    this.#ready.set(link.peer, [link, ...links.filter((other) => other !== link)]);
    await this.#poll(RETIRE_GRACE_MS, () => false);
    await this.#poll(RETIRE_TIMEOUT_MS, () => link.pendingRequests + this.#servedOn(link.connection) === 0);
    await closeConnection(link.connection);
  }

  /**
   * Counts pauses rather than time. After a stall, Node runs timers before it reads what has arrived, so a deadline
   * would miss a pong or a request that is already there.
   */
  async #poll(timeoutMs: number, condition: () => boolean): Promise<boolean> {
    for (let waitedMs = 0; !condition() && waitedMs < timeoutMs; waitedMs += PROOF_POLL_MS) {
      await sleep(this.#components.clock, PROOF_POLL_MS, this.#stopped.signal);
    }
    return condition();
  }
}
