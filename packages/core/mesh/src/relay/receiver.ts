import { RateLimiter, RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { notAllowed } from "../gating/readiness.ts";
import type { IncomingRequest } from "../network.ts";
import { tooLate } from "../request-calls.ts";
import { decodeEnvelope, decodeRequest, encodeAnswer, OFFER_NUMBER } from "./messages.ts";
import type { RelayComponents } from "./ports.ts";
import { acceptSession, type Path, type SessionKeys, seal, unseal } from "./session.ts";

const MAX_SESSIONS = 512;
/** For each relay. An offer costs a signature, a verification and a key exchange. */
const OFFER_RATE = { perSecond: 10, burst: 128, maxSenders: 128 } as const;
/** How many later requests may overtake one, as small ones do while a large one is sent. */
const REPLAY_WINDOW = 1_024;

interface Session {
  readonly keys: SessionKeys;
  /** Monotonic. */
  readonly acceptedMs: number;
  /** The highest number that was accepted, for each remainder modulo `REPLAY_WINDOW`. */
  readonly accepted: Uint32Array;
}

/** The target's role: runs each authentic request at most once, and only before its deadline. */
export class Receiver {
  readonly #components: RelayComponents;
  /** By relay and origin, so that a relay which replays an offer ends only a session that runs through itself. */
  readonly #sessions = new RecentMap<string, Session>(MAX_SESSIONS);
  readonly #offers = new RateLimiter(OFFER_RATE);

  constructor(components: RelayComponents) {
    this.#components = components;
  }

  /**
   * Answers an envelope from a relay. A handler's error is part of the sealed response.
   *
   * @throws MeshError if the envelope is malformed, forged, replayed or late, or its origin is not allowed
   */
  async deliver({ from: relay, payload, signal }: IncomingRequest): Promise<Uint8Array> {
    const { clock, direct, handlers } = this.#components;
    const { body, number, peer: origin } = decodeEnvelope(payload);
    this.#admit(origin);
    const path = { origin, relay, target: direct.self };
    if (number === OFFER_NUMBER) return this.#accept(path, body);
    const session = this.#sessions.get(keyOf(path));
    if (session === undefined) throw new MeshError("UNAVAILABLE", "The relayed session has ended");
    const { accepted, acceptedMs, keys } = session;
    const { sentAtMs, ...request } = decodeRequest(unseal(keys.request, number, body));
    if (number <= (accepted[number % REPLAY_WINDOW] ?? 0)) {
      throw new MeshError("PERMISSION_DENIED", "A relayed request was repeated");
    }
    accepted[number % REPLAY_WINDOW] = number;
    // A relay must not be able to keep a command, and have it run later.
    const timeoutMs = request.timeoutMs - Math.max(0, clock.monotonic() - acceptedMs - sentAtMs);
    if (timeoutMs <= 0) throw tooLate(request.method, request.timeoutMs);
    const answer = await handlers.answer({ ...request, from: origin, timeoutMs, signal });
    // A revocation closes a direct connection at once, but the relay may not have heard of it.
    this.#admit(origin);
    return Buffer.concat(seal(keys.response, number, encodeAnswer(answer)));
  }

  #admit(origin: NodeId): void {
    if (!this.#components.gater.allows(origin)) throw notAllowed(origin);
  }

  #accept(path: Path, offer: Uint8Array): Uint8Array {
    const { clock, signer } = this.#components;
    const acceptedMs = clock.monotonic();
    if (this.#offers.take(path.relay, acceptedMs) > 0) {
      throw new MeshError("RESOURCE_EXHAUSTED", "Too many relayed sessions are being opened");
    }
    const { keys, reply } = acceptSession(signer, path, offer);
    this.#sessions.set(keyOf(path), { keys, acceptedMs, accepted: new Uint32Array(REPLAY_WINDOW) });
    return reply;
  }
}

function keyOf({ origin, relay }: Path): string {
  return `${relay} ${origin}`;
}
