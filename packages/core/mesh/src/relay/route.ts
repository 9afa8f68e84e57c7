import { MeshError, type NodeId } from "@pi-controller/schema";
import { notAllowed } from "../gating/readiness.ts";
import type { RequestOptions } from "../network.ts";
import { cancelled, tooLate } from "../request-calls.ts";
import type { Answer } from "../request-handlers.ts";
import { decodeAnswer, encodeEnvelope, encodeRequest, OFFER_NUMBER } from "./messages.ts";
import { FORWARD_METHOD, type RelayComponents } from "./ports.ts";
import { offerSession, type Path, type SessionKeys, seal, unseal } from "./session.ts";

/** Includes the time in which the target loads the relay's code. */
const OFFER_TIMEOUT_MS = 3_000;
/** Deadlines count from a session's start, and in this time two clocks drift apart by less than 0.1 s. */
const LIFETIME_MS = 10 * 60_000;

interface Session extends Path {
  readonly keys: SessionKeys;
  /** Monotonic. */
  readonly offeredMs: number;
}

/** The origin's end of an encrypted session with one member, through one relay. */
export class Route {
  readonly #components: RelayComponents;
  readonly #session: Session;
  #lastNumber = OFFER_NUMBER;
  #hasFailed = false;
  #endMs: number;

  /** @throws MeshError as `Network.request`; PERMISSION_DENIED if the reply is not the target's */
  static async open(components: RelayComponents, relay: NodeId, target: NodeId): Promise<Route> {
    const { clock, direct, signer } = components;
    const path = { origin: direct.self, relay, target };
    const offeredMs = clock.monotonic();
    const { finish, offer } = offerSession(signer, path);
    const envelope = encodeEnvelope(target, OFFER_NUMBER, [offer]);
    const reply = await direct.request(relay, FORWARD_METHOD, envelope, { timeoutMs: OFFER_TIMEOUT_MS });
    return new Route(components, { ...path, keys: finish(reply), offeredMs });
  }

  private constructor(components: RelayComponents, session: Session) {
    this.#components = components;
    this.#session = session;
    this.#endMs = session.offeredMs + LIFETIME_MS;
  }

  get relay(): NodeId {
    return this.#session.relay;
  }

  /** Whether a request was lost on the way, so that another relay should be tried first. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  get isUsable(): boolean {
    const { clock, isLinked } = this.#components;
    return !this.#hasFailed && clock.monotonic() < this.#endMs && isLinked(this.relay);
  }

  /** Ends its lifetime now. The requests that are under way go on. */
  expire(): void {
    this.#endMs = Number.NEGATIVE_INFINITY;
  }

  /**
   * Sends a request once. It is not repeated on another route, because only the relay could say that it did not arrive.
   *
   * @throws MeshError as `Network.request`
   */
  async request(method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const { clock, direct, gater } = this.#components;
    const { keys, offeredMs, relay, target } = this.#session;
    const number = ++this.#lastNumber;
    const request = {
      method,
      payload,
      timeoutMs: options.timeoutMs,
      sentAtMs: clock.monotonic() - offeredMs,
    };
    const envelope = encodeEnvelope(target, number, seal(keys.request, number, encodeRequest(request)));
    let answer: Answer;
    try {
      const response = await direct.request(relay, FORWARD_METHOD, envelope, options);
      if (!gater.allows(target)) throw notAllowed(target);
      answer = decodeAnswer(unseal(keys.response, number, response));
    } catch (error) {
      if (options.signal?.aborted) throw cancelled(method);
      throw this.#lose(error, method, options.timeoutMs);
    }
    if (!answer.ok) throw new MeshError(answer.code, answer.message, answer.details);
    return answer.payload;
  }

  /** Words the error anew: the relay chose it, and must not be able to speak for the target. */
  #lose(cause: unknown, method: string, timeoutMs: number): MeshError {
    const { members } = this.#components;
    const way = `${members.nameOf(this.#session.target)} through ${members.nameOf(this.relay)}`;
    const code = cause instanceof MeshError ? cause.code : undefined;
    // Without a time to retry, at which clients would repeat it: the response may be what did not fit.
    if (code === "RESOURCE_EXHAUSTED")
      return new MeshError(code, `Too much is being sent to ${way}`, { cause });
    this.#hasFailed = true;
    if (code === "DEADLINE_EXCEEDED") return tooLate(method, timeoutMs);
    return new MeshError("UNAVAILABLE", `Lost the connection to ${way}`, { cause });
  }
}
