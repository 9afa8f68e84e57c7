import { INTRODUCTION_METHOD, type Network } from "@pi-controller/mesh";
import type { Clock } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type TrustIntroductionComponents, trustIntroduction } from "./introduction.ts";
import { encodeNews, NEWS_METHOD } from "./trust-news.ts";

const REQUEST = { timeoutMs: 3_000 };
/** No further member is asked once a round has taken this long. */
const ROUND_MS = 20_000;
const MEMBERS_AT_A_TIME = 16;

export interface MajorityExchangeComponents extends TrustIntroductionComponents {
  readonly network: Pick<Network, "request" | "self" | "status">;
  readonly clock: Clock;
  /** Whether a member is believed to be down, so that waiting for it is pointless. */
  readonly isDown: (node: NodeId) => boolean;
}

/**
 * Stores statements on a majority of the members, and then fetches all statements of a majority. Of any concurrent
 * exchanges that succeed, the last to finish storing therefore sees what all the others stored.
 *
 * @param keys the statements to store, most important first; only the first 64 are sent
 * @returns false if too few members answered
 */
export async function exchangeWithMajority(
  components: MajorityExchangeComponents,
  keys: readonly string[],
): Promise<boolean> {
  const { network, trust } = components;
  const news = encodeNews(trust.envelopes(keys));
  const introduction = trustIntroduction({ trust });
  const store = (peer: NodeId) => network.request(peer, NEWS_METHOD, news, REQUEST);
  const fetch = (peer: NodeId) =>
    introduction.introduce(peer, (payload) => network.request(peer, INTRODUCTION_METHOD, payload, REQUEST));
  return (await askMajority(components, store)) && askMajority(components, fetch);
}

/** @returns whether `ask` succeeded for enough members to form a majority with this one */
function askMajority(
  { clock, isDown, network, trust }: MajorityExchangeComponents,
  ask: (peer: NodeId) => Promise<unknown>,
): Promise<boolean> {
  const others = [...trust.view.members.keys()].filter((node) => node !== network.self);
  const connected = new Set(network.status().connections.map(({ peer }) => peer));
  const waiting = [
    ...others.filter((node) => connected.has(node)),
    ...others.filter((node) => !connected.has(node) && !isDown(node)),
  ];
  let missing = Math.ceil(others.length / 2);
  if (missing === 0 || waiting.length < missing) return Promise.resolve(missing === 0);
  const endMs = clock.monotonic() + ROUND_MS;
  return new Promise((resolve, reject) => {
    const work = async (): Promise<void> => {
      while (missing > 0 && clock.monotonic() < endMs) {
        const peer = waiting.shift();
        if (peer === undefined) return;
        try {
          await ask(peer);
          if (--missing === 0) resolve(true);
        } catch (error) {
          if (!(error instanceof MeshError)) throw error;
        }
      }
    };
    Promise.all(Array.from({ length: MEMBERS_AT_A_TIME }, work)).then(() => resolve(false), reject);
  });
}
