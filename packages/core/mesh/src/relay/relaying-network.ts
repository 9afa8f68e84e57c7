import { repeat, sleepUntilWoken, type Unsubscribe, unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type {
  DialResult,
  DialTarget,
  Network,
  NetworkEvent,
  NetworkStatus,
  RequestHandler,
  RequestOptions,
} from "../network.ts";
import { checkRequest, NotConnectedError, tooLate, unlessCancelled } from "../request-calls.ts";
import { DialSlots } from "./dial-slots.ts";
import type { RelayComponents } from "./ports.ts";
import { serveRelayMethods } from "./relay-methods.ts";
import type { Route } from "./route.ts";
import { Router } from "./router.ts";
import { WaitingRequests } from "./waiting-requests.ts";

/** How long a dial may take before the path is in doubt, and then how long the peer's port has to answer. */
const HEAD_START_MS = 500;
/** A lost link makes both of its ends suspect, until each has refuted that through the others. */
const REFUTATION_MS = 1_000;
/** A search on a silent connection begins at once, and may take this share of the request's time. The connection may only be slow, and gets the rest. */
const SEARCH_SHARE = 0.75;
/** No event tells that a silent connection responds again. */
const SILENCE_CHECK_MS = 50;

/**
 * A network whose requests take a circuit through another member while the direct link fails. Dials,
 * events and the status are those of the direct connections. Failure detection must use `direct`.
 */
export class RelayingNetwork implements Network {
  readonly name = "network";
  readonly self: NodeId;
  readonly direct: Network;
  readonly #components: RelayComponents;
  readonly #connected = new Set<NodeId>();
  readonly #slots: DialSlots;
  readonly #waiting = new WaitingRequests((peer) => this.#hasPath(peer));
  readonly #router: Router;

  constructor(components: Omit<RelayComponents, "isLinked">) {
    const { clock, direct, gater } = components;
    const isLinked = (peer: NodeId) =>
      this.#connected.has(peer) && gater.allows(peer) && !direct.isSilent(peer);
    this.self = direct.self;
    this.direct = direct;
    this.#slots = new DialSlots(clock);
    this.#components = { ...components, isLinked };
    this.#router = new Router(this.#components);
    serveRelayMethods(this.#components);
    direct.observe((event) => this.#onEvent(event));
  }

  /** Whether the connection to a peer carries a circuit, so that the connector must keep it. */
  carriesCircuit(peer: NodeId): boolean {
    return this.#components.circuits.runOver(peer);
  }

  start(signal: AbortSignal): Promise<void> {
    return this.direct.start(signal);
  }

  stop(): Promise<void> {
    return this.direct.stop();
  }

  dial(target: DialTarget, timeoutMs: number): Promise<DialResult> {
    return this.direct.dial(target, timeoutMs);
  }

  checkPort(peer: NodeId, timeoutMs: number): Promise<string | undefined> {
    return this.direct.checkPort(peer, timeoutMs);
  }

  isSilent(peer: NodeId): boolean {
    return this.direct.isSilent(peer);
  }

  disconnect(peer: NodeId): Promise<void> {
    return this.direct.disconnect(peer);
  }

  observe(listener: (event: NetworkEvent) => void): Unsubscribe {
    return this.direct.observe(listener);
  }

  status(): NetworkStatus {
    return this.direct.status();
  }

  handle(method: string, handler: RequestHandler): Unsubscribe {
    return this.direct.handle(method, handler);
  }

  request(peer: NodeId, method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const route = this.#router.routeTo(peer);
    return route === undefined && this.#components.isLinked(peer) && !this.#waiting.has(peer)
      ? this.direct.request(peer, method, payload, options)
      : this.#requestOnAnyPath(peer, method, payload, options);
  }

  async #requestOnAnyPath(
    peer: NodeId,
    method: string,
    payload: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    const { clock } = this.#components;
    checkRequest(method, payload, options.signal);
    const endMs = clock.monotonic() + options.timeoutMs;
    const late = () => tooLate(method, options.timeoutMs);
    const search = this.#hasPath(peer)
      ? Promise.resolve()
      : this.#slots.run(peer, options.timeoutMs, late, () => this.#findPath(peer, endMs));
    await unlessCancelled(this.#waiting.wait(peer, search), method, options.signal);
    const rest = { ...options, timeoutMs: endMs - clock.monotonic() };
    if (rest.timeoutMs <= 0) throw late();
    const route = this.#router.routeTo(peer);
    return route?.request(method, payload, rest) ?? this.direct.request(peer, method, payload, rest);
  }

  #hasPath(peer: NodeId): boolean {
    return this.#router.routeTo(peer) !== undefined || this.#components.isLinked(peer);
  }

  /**
   * Dials a peer, and looks for a relay if that fails, or if the peer's port or connection is silent.
   *
   * @param endMs the request's deadline, monotonic
   * @throws NotConnectedError if there is neither a route nor a connection
   */
  async #findPath(peer: NodeId, endMs: number): Promise<void> {
    const { clock, logger, members } = this.#components;
    const leftMs = () => Math.max(0, endMs - clock.monotonic());
    const search = (withinMs: number, refutationMs: number) =>
      unlessLate(clock, withinMs, this.#findRoute(peer, refutationMs), async () => undefined);
    if (this.#connected.has(peer)) {
      const onError = (error: unknown) => logger.error({ peer, error }, "Failed to check a silent link");
      const checks = repeat(clock, SILENCE_CHECK_MS, () => this.#waiting.release(peer), onError);
      // A request that is lost on this connection cannot be repeated, so a late refutation is worth waiting for.
      const withinMs = leftMs() * SEARCH_SHARE;
      await search(withinMs, withinMs).finally(() => checks.cancel());
      return;
    }
    const dialling = this.direct.dial({ peer }, leftMs());
    if ((await this.#isBlocked(peer, dialling)) && (await search(leftMs(), REFUTATION_MS)) !== undefined)
      return;
    const { outcome, reason = outcome } = await dialling;
    if (outcome === "connected" || this.#connected.has(peer)) return;
    throw new NotConnectedError(peer, reason, members.nameOf(peer));
  }

  /** A busy peer's handshake is slow too, and a search would only add to its load. But its kernel accepts at once. */
  async #isBlocked(peer: NodeId, dialling: Promise<DialResult>): Promise<boolean> {
    const { clock, members } = this.#components;
    if (this.#router.hasRelayed(peer)) return true;
    const hasFailed = dialling.then(({ outcome }) => outcome !== "connected");
    return unlessLate(clock, HEAD_START_MS, hasFailed, async () => {
      const isAlive = members.stateOf(peer) === "alive";
      return (isAlive && (await this.checkPort(peer, HEAD_START_MS)) !== undefined) || hasFailed;
    });
  }

  /** @param refutationMs how long to wait while the peer is a suspect */
  async #findRoute(peer: NodeId, refutationMs: number): Promise<Route | undefined> {
    const { clock, gater, isLinked, members } = this.#components;
    const hasThirdPeer = this.#connected.size > Number(this.#connected.has(peer));
    if (!hasThirdPeer || !gater.allows(peer) || peer === this.self) return undefined;
    if (members.stateOf(peer) === "suspect") {
      await sleepUntilWoken(clock, refutationMs, (wake) =>
        members.observe((changed) => {
          if (changed === peer) wake();
        }),
      );
    }
    if (members.stateOf(peer) !== "alive" || isLinked(peer)) return undefined;
    return this.#router.find(peer);
  }

  #onEvent(event: NetworkEvent): void {
    if (event.kind === "disconnected") this.#connected.delete(event.peer);
    if (event.kind !== "connected") return;
    this.#connected.add(event.peer);
    this.#router.connected(event.peer);
    this.#waiting.release(event.peer);
  }
}
