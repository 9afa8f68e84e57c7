import { MeshError, type NodeId } from "@pi-controller/schema";
import { ConcurrencyLimiter } from "../concurrency-limiter.ts";
import { notAllowed } from "../gating/readiness.ts";
import { isPresent } from "../membership/member-table.ts";
import type { IncomingRequest } from "../network.ts";
import { answerRequest } from "../peer-method.ts";
import { decodeEnvelope, encodeEnvelope, reachMethod } from "./messages.ts";
import { DELIVER_METHOD, type RelayComponents } from "./ports.ts";

/** Half of a connection's requests, so that relayed long polls leave room for its own probes. */
const LIMITS = { perSender: 128, inAll: 1_024 } as const;
const DIAL_LIMITS = { perSender: 8, inAll: 8 } as const;
export const RELAY_DIAL_TIMEOUT_MS = 1_500;
/** The origin's deadline cancels a forwarded request long before this. */
const FORWARD_TIMEOUT_MS = 24 * 60 * 60 * 1_000;

/** The relay's role: passes envelopes that it cannot read between two members. It keeps no state for them. */
export class Forwarder {
  readonly #components: RelayComponents;
  readonly #byOrigin = new ConcurrencyLimiter(LIMITS);
  readonly #byTarget = new ConcurrencyLimiter(LIMITS);
  readonly #dials = new ConcurrencyLimiter(DIAL_LIMITS);

  constructor(components: RelayComponents) {
    this.#components = components;
  }

  /** Answers whether this peer could relay to a member. @throws MeshError INVALID_ARGUMENT, RESOURCE_EXHAUSTED */
  reach({ from, payload }: IncomingRequest): Promise<Uint8Array> {
    const { direct, isLinked } = this.#components;
    return answerRequest(reachMethod, payload, async ({ mayDial, peer }) => {
      if (this.#refusal(peer) !== undefined) return false;
      if (mayDial) await this.#dials.run(from, () => direct.dial({ peer }, RELAY_DIAL_TIMEOUT_MS));
      return isLinked(peer);
    });
  }

  /** @throws MeshError INVALID_ARGUMENT, PERMISSION_DENIED, RESOURCE_EXHAUSTED, or as `Network.request` */
  async forward({ from, payload, signal }: IncomingRequest): Promise<Uint8Array> {
    const { body, number, peer } = decodeEnvelope(payload);
    const refusal = this.#refusal(peer);
    if (refusal !== undefined) throw refusal;
    const deliver = async () => {
      const { direct } = this.#components;
      // The request would dial too, but for as long as its own timeout.
      const { outcome } = await direct.dial({ peer }, RELAY_DIAL_TIMEOUT_MS);
      if (outcome !== "connected") throw unreachable(peer);
      const envelope = encodeEnvelope(from, number, [body]);
      return direct.request(peer, DELIVER_METHOD, envelope, { timeoutMs: FORWARD_TIMEOUT_MS, signal });
    };
    return this.#byOrigin.run(from, () => this.#byTarget.run(peer, deliver));
  }

  #refusal(target: NodeId): MeshError | undefined {
    const { direct, gater, members } = this.#components;
    if (!gater.allows(target)) return notAllowed(target);
    const isReachable =
      target !== direct.self && isPresent(members.stateOf(target)) && !direct.isSilent(target);
    return isReachable ? undefined : unreachable(target);
  }
}

function unreachable(target: NodeId): MeshError {
  return new MeshError("UNAVAILABLE", `The relay does not reach ${target}`);
}
