import { errorMessage } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { ChannelRecord } from "../channels/channel-store.ts";
import type { Destination } from "../channels/destination.ts";
import type { AlertsContext } from "../ports.ts";
import type { Ask } from "../requests.ts";
import { bootEpochOf, outageId } from "../sources/outages.ts";
import type { AlertState } from "./alert-state.ts";
import { settle, withOutage, withoutIdleFailure } from "./journal.ts";
import type { Transport } from "./transport.ts";

/** When a link returns, a new connection to the receiver works at once, but the mesh's stalled ones take this long to recover. */
const RECONNECT_MS = 20_000;

export interface OutageReviewComponents extends Pick<AlertsContext, "clock" | "nodes" | "now" | "roster"> {
  readonly state: Pick<AlertState, "journal" | "updateJournal">;
  readonly ask: Ask;
  readonly transport: Pick<Transport, "probe">;
}

export interface Verdict {
  /** The nodes whose outage alerts have to wait. */
  readonly doubtful: readonly NodeId[];
  /** Why the receiver is out of reach. */
  readonly problem?: string;
}

/**
 * Checks the outages that a node reported without a majority, when it may have been cut off itself. They are sent only if the
 * other node stays silent for a while during which the receiver is reachable.
 */
export class OutageReview {
  readonly #components: OutageReviewComponents;
  #reachableSinceMs: number | undefined;

  constructor(components: OutageReviewComponents) {
    this.#components = components;
  }

  async run({ id }: ChannelRecord, destination: Destination): Promise<Verdict> {
    const { ask, clock, nodes, state, transport } = this.#components;
    this.#withdrawFalseOutages(id);
    const missing = state
      .journal(id)
      .waiting.filter(({ node, unconfirmed }) => unconfirmed !== undefined && !nodes.isAlive(node))
      .map(({ node }) => node);
    if (missing.length === 0) {
      this.#reachableSinceMs = undefined;
      return { doubtful: [] };
    }
    try {
      await transport.probe(destination);
    } catch (error) {
      this.#reachableSinceMs = undefined;
      return { doubtful: missing, problem: errorMessage(error) };
    }
    this.#reachableSinceMs ??= clock.monotonic();
    if (clock.monotonic() - this.#reachableSinceMs < RECONNECT_MS) return { doubtful: missing };
    // Membership lags when a partition heals, so the nodes are asked directly.
    const answers = await Promise.all(missing.map((node) => ask(node, "alerts.ping", {})));
    return { doubtful: missing.filter((node, index) => answers[index] !== undefined || nodes.isAlive(node)) };
  }

  /** A node that is back with the same boot epoch was running all along. */
  #withdrawFalseOutages(channel: string): void {
    const { nodes, now, roster, state } = this.#components;
    for (const { node, unconfirmed } of state.journal(channel).waiting) {
      if (unconfirmed === undefined || !nodes.isAlive(node)) continue;
      const { bootEpoch, outage } = unconfirmed;
      if (bootEpoch !== 0 && bootEpoch !== bootEpochOf(roster, node)) continue;
      const ids = [outageId(node, outage), outageId(node, outage + 1)];
      state.updateJournal(channel, (journal) =>
        withoutIdleFailure(withOutage(settle(journal, ids), node, outage + 1), now()),
      );
    }
  }
}
