import { unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { ChannelStore, StoredChannel } from "../channels/channel-store.ts";
import type { AlertsContext } from "../ports.ts";
import type { JournalExchange, SyncAnswer } from "./journal-exchange.ts";

/** How long a holder that seems to be alive may stay silent before the next one takes over. */
const SILENCE_MS = 60_000;
/** The same for a critical alert, where a duplicate is better than a delay. A holder on standby asks twice. */
const EXPRESS_SILENCE_MS = 2_000;

type Pace = "regular" | "express";

export interface TurnsComponents extends Pick<AlertsContext, "clock" | "membership" | "nodes"> {
  readonly store: Pick<ChannelStore, "holdersOf">;
  readonly exchange: Pick<JournalExchange, "sync">;
}

/** Agrees with a channel's other holders on who sends. */
export class Turns {
  readonly #components: TurnsComponents;
  readonly #silentSinceMs = new Map<NodeId, number>();
  #claims = 0;

  constructor(components: TurnsComponents) {
    this.#components = components;
  }

  get isClaimed(): boolean {
    return this.#claims > 0;
  }

  /** Calls `send` if it is this node's turn. @returns whether it was */
  async take(channel: StoredChannel, pace: Pace, send: () => Promise<void>): Promise<boolean> {
    const { nodes, store } = this.#components;
    const first = store.holdersOf(channel).find((node) => nodes.isAlive(node));
    // A holder that is only standing by must not hold up the first one with its claim.
    if (first !== nodes.self && !(await this.#isOwnTurn(channel, pace))) return false;
    // Each holder makes its claim before it asks the others, so two that can reach each other never both send.
    this.#claims++;
    try {
      if (!(await this.#isOwnTurn(channel, pace))) return false;
      await send();
      return true;
    } finally {
      this.#claims--;
    }
  }

  /** Offers this node's alerts to all holders. */
  async tellHolders(channel: StoredChannel): Promise<void> {
    await Promise.all(
      this.#components.store.holdersOf(channel).map((node) => this.#ask(channel, node, "express")),
    );
  }

  /** Also learns what the other holders have delivered. */
  async #isOwnTurn(channel: StoredChannel, pace: Pace): Promise<boolean> {
    const { nodes, store } = this.#components;
    const all = store.holdersOf(channel);
    const objections = all.map(async (node, rank) => {
      if (node === nodes.self) return false;
      const isAhead = rank < all.indexOf(nodes.self);
      const answer = await this.#ask(channel, node, pace);
      if (answer === undefined) return pace === "regular" && isAhead && this.#mayStillAnswer(node);
      this.#silentSinceMs.delete(node);
      return answer.isSending || (isAhead && !answer.isFailing);
    });
    return !(await Promise.all(objections)).includes(true);
  }

  #ask(channel: StoredChannel, node: NodeId, pace: Pace): Promise<SyncAnswer | undefined> {
    const { clock, exchange } = this.#components;
    const answer = exchange.sync(channel, node);
    return pace === "regular" ? answer : unlessLate(clock, EXPRESS_SILENCE_MS, answer, async () => undefined);
  }

  #mayStillAnswer(node: NodeId): boolean {
    const { clock, membership } = this.#components;
    if (["dead", "left"].includes(membership.stateOf(node))) return false;
    const sinceMs = this.#silentSinceMs.get(node) ?? clock.monotonic();
    this.#silentSinceMs.set(node, sinceMs);
    return clock.monotonic() - sinceMs < SILENCE_MS;
  }
}
