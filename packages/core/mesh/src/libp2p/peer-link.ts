import type { Connection } from "@libp2p/interface";
import { type Clock, type Logger, toError } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { MEMBER_HANDSHAKE_TIMEOUT_MS } from "../gating/readiness.ts";
import { withoutPeerId } from "./dial-plan.ts";
import type { ByteBudget } from "./payload-assembler.ts";
import { RequestCaller } from "./request-caller.ts";

const CLOSE_TIMEOUT_MS = 1_000;

interface Components {
  readonly connection: Connection;
  readonly budget: ByteBudget;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** One connection to a peer of this mesh, with the request stream that this side opened on it. */
export class PeerLink {
  readonly peer: NodeId;
  readonly connection: Connection;
  readonly openedAtMs: number;
  readonly #components: Components;
  readonly #protocol: string;
  #caller: RequestCaller | undefined;
  #opening: Promise<RequestCaller> | undefined;
  #tickedMs: number;
  #silentIntervals = 0;

  constructor(components: Components, protocol: string) {
    this.#components = components;
    this.#protocol = protocol;
    this.connection = components.connection;
    this.peer = components.connection.remotePeer.toString();
    this.openedAtMs = components.clock.now();
    this.#tickedMs = components.clock.monotonic();
  }

  /** The remote multiaddr, without the peer id. */
  get address(): string {
    return withoutPeerId(this.connection.remoteAddr.toString());
  }

  get open(): boolean {
    return this.connection.status === "open";
  }

  get roundTripMs(): number | null {
    return this.#caller?.roundTripMs ?? null;
  }

  get openCaller(): RequestCaller | undefined {
    return this.#caller?.open === true ? this.#caller : undefined;
  }

  get pendingRequests(): number {
    return this.#caller?.pending ?? 0;
  }

  get heardMs(): number {
    return this.#caller?.heardMs ?? 0;
  }

  /** Whether the answer to a keep-alive ping is overdue by half an interval, or a request has timed out in silence. */
  get isSilent(): boolean {
    if (this.#caller?.isInDoubt) return true;
    const sinceMs = this.#caller?.unansweredSinceMs ?? Number.POSITIVE_INFINITY;
    return this.#components.clock.monotonic() - sinceMs > KEEP_ALIVE_INTERVAL_MS / 2;
  }

  /**
   * Returns the request stream, reopening it if the other side closed it.
   *
   * @throws libp2p's error if the peer does not support this mesh's protocol or does not respond
   */
  caller(): Promise<RequestCaller> {
    if (this.openCaller !== undefined) return Promise.resolve(this.openCaller);
    this.#opening ??= this.#openCaller().finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  async #openCaller(): Promise<RequestCaller> {
    const { budget, clock, connection, logger } = this.#components;
    const stream = await connection.newStream(this.#protocol, {
      signal: AbortSignal.timeout(MEMBER_HANDSHAKE_TIMEOUT_MS),
    });
    const caller = new RequestCaller({ budget, clock, stream });
    caller.start((error) =>
      logger.warn({ peer: this.peer, reason: error.message }, "A peer sent an invalid response"),
    );
    this.#caller = caller;
    caller.ping();
    return caller;
  }

  ping(): void {
    this.#caller?.ping();
  }

  /**
   * Call at every keep-alive interval. Pings if necessary, and reports whether the peer has been silent too long.
   */
  tick(): "alive" | "dead" {
    const wasWaiting = this.#caller?.unansweredSinceMs !== undefined;
    this.#silentIntervals = silentIntervals(this.#silentIntervals, this.heardMs, this.#tickedMs);
    this.#tickedMs = this.#components.clock.monotonic();
    this.#caller?.keepAlive();
    // A peer that has only just been pinged has not been silent yet.
    if (this.#caller?.unansweredSinceMs !== undefined && !wasWaiting) this.#silentIntervals = 0;
    return isDead(this.#silentIntervals) ? "dead" : "alive";
  }

  abort(reason: string): void {
    this.connection.abort(new Error(reason));
  }
}

/** Closes gracefully if the other side cooperates, and aborts otherwise. */
export async function closeConnection(connection: Connection): Promise<void> {
  try {
    await connection.close({ signal: AbortSignal.timeout(CLOSE_TIMEOUT_MS) });
  } catch (error) {
    connection.abort(toError(error));
  }
}

/** A connection carries one ping in each interval of this length. */
export const KEEP_ALIVE_INTERVAL_MS = 5_000;
/** A connection is closed after this many silent intervals. */
const MAX_SILENT_INTERVALS = 3;

/**
 * Updates the count of consecutive silent intervals at the end of one. Counting intervals rather than time
 * means that a process suspended for a minute counts only one, and then finds the replies waiting.
 *
 * @param heardMs when data last arrived, and `previousTickMs` when the interval began, both monotonic
 */
export function silentIntervals(silentSoFar: number, heardMs: number, previousTickMs: number): number {
  return heardMs >= previousTickMs ? 0 : silentSoFar + 1;
}

/** Without this check, a broken link stays open until TCP stops retransmitting, after about 15 minutes. */
export function isDead(silentIntervals: number): boolean {
  return silentIntervals >= MAX_SILENT_INTERVALS;
}

interface LinkEnds {
  readonly dialler: NodeId;
  /** Wall clock, ms. */
  readonly openedAtMs: number;
}

/**
 * Chooses which of several connections to one peer to keep: the newest one dialled by the lower peer id. Both
 * sides get the same result, so neither closes the other's choice.
 */
export function preferredLink<Link extends LinkEnds>(links: readonly Link[]): Link | undefined {
  return links.toSorted((a, b) => compareText(a.dialler, b.dialler) || b.openedAtMs - a.openedAtMs)[0];
}

function compareText(one: string, other: string): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}
