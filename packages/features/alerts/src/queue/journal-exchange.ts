import type { NodeId } from "@pi-controller/schema";
import type { ChannelStore, StoredChannel } from "../channels/channel-store.ts";
import type { AlertsContext } from "../ports.ts";
import type { Ask, Output } from "../requests.ts";
import type { AlertState } from "./alert-state.ts";
import { emptyJournal, idsOf, type Journal, merge, settle } from "./journal.ts";

/** How soon a holder that did not answer is asked again, and how often a non-holder checks on its alerts. */
const RETRY_MS = 15_000;

export interface JournalExchangeComponents extends Pick<AlertsContext, "clock" | "nodes"> {
  readonly state: Pick<AlertState, "journal" | "updateJournal">;
  readonly store: Pick<ChannelStore, "holdersOf">;
  readonly ask: Ask;
}

export type SyncAnswer = Output<"alerts.sync">;

/** Keeps one channel's journal the same on all holders. Any other node offers them its alerts until they are delivered. */
export class JournalExchange {
  readonly #components: JournalExchangeComponents;
  /** The journal that each holder was last offered. */
  readonly #offers = new Map<NodeId, { journal: Journal; atMs: number; isAnswered: boolean }>();

  constructor(components: JournalExchangeComponents) {
    this.#components = components;
  }

  /** The live holders that need to hear from this node now. */
  due(channel: StoredChannel): readonly NodeId[] {
    const { clock, nodes, state, store } = this.#components;
    const journal = state.journal(channel.record.id);
    const isHolder = channel.destination !== undefined;
    if (!isHolder && journal.waiting.length === 0) return [];
    return store.holdersOf(channel).filter((node) => {
      const offer = this.#offers.get(node);
      if (node === nodes.self || !nodes.isAlive(node)) return false;
      if (offer === undefined) return true;
      const isRetryDue = clock.monotonic() - offer.atMs >= RETRY_MS;
      return offer.isAnswered ? offer.journal !== journal || (!isHolder && isRetryDue) : isRetryDue;
    });
  }

  /** @returns undefined if the node is out of reach or not a holder */
  async sync(channel: StoredChannel, node: NodeId): Promise<SyncAnswer | undefined> {
    const { ask, clock, nodes, state } = this.#components;
    const { id } = channel.record;
    const journal = state.journal(id);
    const isHolder = channel.destination !== undefined;
    const offered = isHolder
      ? journal
      : { ...emptyJournal, waiting: journal.waiting, dropped: journal.dropped };
    const answer = await ask(node, "alerts.sync", { channel: id, journal: offered });
    this.#offers.set(node, { journal, atMs: clock.monotonic(), isAnswered: answer !== undefined });
    if (answer === undefined) return undefined;
    state.updateJournal(id, (own) =>
      isHolder ? merge(own, answer.journal, nodes.all()) : withoutDone(own, answer.journal),
    );
    return answer;
  }
}

function withoutDone(own: Journal, holder: Journal): Journal {
  const done = new Set(holder.done.map(([id]) => id));
  return settle(
    own,
    idsOf(own.waiting).filter((id) => done.has(id)),
  );
}
