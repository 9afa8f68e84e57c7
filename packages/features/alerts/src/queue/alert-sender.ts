import { type BackoffOptions, backoffMs, errorMessage, jitter } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { StoredChannel } from "../channels/channel-store.ts";
import type { Destination } from "../channels/destination.ts";
import type { AlertsContext } from "../ports.ts";
import { bootEpochOf, outageId } from "../sources/outages.ts";
import {
  idsOf,
  plainAlert,
  type QueuedAlert,
  settle,
  withDelivery,
  withFailure,
  withOutage,
  withoutIdleFailure,
} from "./journal.ts";
import { JournalExchange, type JournalExchangeComponents } from "./journal-exchange.ts";
import { composeMessage, type Message, nextBatch, testMessage } from "./message.ts";

/** Port: hands a message to its receiver. @throws an error whose message tells users the cause, and has no secret in it */
export type Deliver = (destination: Destination, message: Message) => Promise<void>;

const RETRY: BackoffOptions = { initialMs: 5_000, maximumMs: 300_000, jitterFraction: 0.2 };
/** Alerts that arrive within this time of the first share its message. */
const GATHER_MS = 5_000;
/** The least time between two messages, unless the channel's delay is shorter. */
const SPACING_MS = 30_000;
/** How often a holder on standby checks again. */
const STAND_BY_MS = 10_000;
/** After this many failures in a row the next holder tries too, since the fault may be this node's own. */
const FAILURES_BEFORE_HELP = 3;
/** How long a holder that seems to be alive may stay silent before the next one takes over. */
const SILENCE_MS = 60_000;

export interface AlertSenderComponents
  extends JournalExchangeComponents,
    Pick<AlertsContext, "logger" | "membership" | "newId" | "now" | "random" | "roster"> {
  readonly deliver: Deliver;
}

/** Delivers one channel's alerts when it is this node's turn. */
export class AlertSender {
  readonly #components: AlertSenderComponents;
  readonly #exchange: JournalExchange;
  readonly #silentSinceMs = new Map<NodeId, number>();
  #work: Promise<void> | undefined;
  #nextAttemptMs = 0;
  #wasEmpty = true;
  #failures = 0;
  #isSending = false;
  /** The alerts of a message that failed. It is repeated unchanged, because the receiver may have it after all. */
  #unacknowledged: readonly string[] = [];

  constructor(components: AlertSenderComponents) {
    this.#components = components;
    this.#exchange = new JournalExchange(components);
  }

  /** What other holders need to know before they send. */
  get status(): { readonly isSending: boolean; readonly isFailing: boolean } {
    return { isSending: this.#isSending, isFailing: this.#failures >= FAILURES_BEFORE_HELP };
  }

  /** Starts whatever is due, unless earlier work is still running. */
  tick(channel: StoredChannel): void {
    this.#work ??= this.#run(channel)
      .catch((error: unknown) => this.#components.logger.warn({ error }, "Could not process the alert queue"))
      .finally(() => {
        this.#work = undefined;
      });
  }

  async settled(): Promise<void> {
    await this.#work;
  }

  /** Forgets past failures, because the channel was changed or has passed a test. */
  retryNow(): void {
    this.#failures = 0;
    this.#nextAttemptMs = 0;
  }

  /** @returns why the test message was not delivered, or null */
  async test({ record }: StoredChannel, destination: Destination): Promise<string | null> {
    const { newId, nodes } = this.#components;
    const message = testMessage(newId(), record.name, nodes.nameOf(nodes.self));
    const problem = await this.#deliver(record, destination, message);
    if (problem === null) this.retryNow();
    return problem;
  }

  async #run(channel: StoredChannel): Promise<void> {
    const { clock, state } = this.#components;
    const { record, secret } = channel;
    const isEmpty = state.journal(record.id).waiting.length === 0;
    if (isEmpty) this.#failures = 0;
    else if (this.#wasEmpty) this.#waitAtLeast(GATHER_MS);
    this.#wasEmpty = isEmpty;
    if (secret !== undefined && !isEmpty && !record.paused && clock.monotonic() >= this.#nextAttemptMs) {
      await this.#attempt(channel, secret.destination);
    }
    await Promise.all(this.#exchange.due(channel).map((node) => this.#exchange.sync(channel, node)));
  }

  async #attempt(channel: StoredChannel, destination: Destination): Promise<void> {
    const { holders, nodes, random } = this.#components;
    const standBy = () => this.#waitAtLeast(jitter(random, STAND_BY_MS, 0.5));
    const first = holders.of(channel).find((node) => nodes.isAlive(node));
    // A holder that is only standing by must not hold up the first one with its claim.
    if (first !== nodes.self && !(await this.#isOwnTurn(channel))) return standBy();
    // Each holder makes its claim before it asks the others, so two that can reach each other never both send.
    this.#isSending = true;
    try {
      if (!(await this.#isOwnTurn(channel)) || !(await this.#send(channel, destination))) standBy();
    } finally {
      this.#isSending = false;
    }
  }

  /** Also learns what the other holders have delivered. */
  async #isOwnTurn(channel: StoredChannel): Promise<boolean> {
    const { holders, nodes } = this.#components;
    const all = holders.of(channel);
    const objections = all.map(async (node, rank) => {
      if (node === nodes.self) return false;
      const isAhead = rank < all.indexOf(nodes.self);
      const answer = await this.#exchange.sync(channel, node);
      if (answer === undefined) return isAhead && this.#mayStillAnswer(node);
      this.#silentSinceMs.delete(node);
      return answer.isSending || (isAhead && !answer.isFailing);
    });
    return !(await Promise.all(objections)).includes(true);
  }

  #mayStillAnswer(node: NodeId): boolean {
    const { clock, membership } = this.#components;
    if (["dead", "left"].includes(membership.stateOf(node))) return false;
    const sinceMs = this.#silentSinceMs.get(node) ?? clock.monotonic();
    this.#silentSinceMs.set(node, sinceMs);
    return clock.monotonic() - sinceMs < SILENCE_MS;
  }

  /** @returns false if there was nothing to send */
  async #send({ record }: StoredChannel, destination: Destination): Promise<boolean> {
    const { nodes, random, state } = this.#components;
    const doubtful = await this.#reviewOutages(record);
    const { dropped, droppedReported, waiting } = state.journal(record.id);
    const ready = waiting.filter(({ node, topic }) => topic !== "nodes" || !doubtful.includes(node));
    const repeated = ready.filter(({ id }) => this.#unacknowledged.includes(id));
    const alerts = repeated.length > 0 ? repeated : nextBatch(ready);
    if (alerts.length === 0) return false;
    const plain = alerts.map(plainAlert);
    const message = composeMessage(plain, nodes.nameOf(nodes.self), Math.max(dropped - droppedReported, 0));
    const isDelivered = (await this.#deliver(record, destination, message, dropped)) === null;
    this.#unacknowledged = isDelivered ? [] : idsOf(alerts);
    this.#failures = isDelivered ? 0 : this.#failures + 1;
    this.#waitAtLeast(
      isDelivered
        ? Math.min(SPACING_MS, record.delaySeconds * 1_000)
        : backoffMs(this.#failures, RETRY, random),
    );
    return true;
  }

  /**
   * Withdraws the outages that a node reported while it was cut off itself, once the others turn out to have been running.
   *
   * @returns the nodes that answer although they are believed to be down, whose alerts have to wait
   */
  async #reviewOutages({ id, name }: StoredChannel["record"]): Promise<readonly NodeId[]> {
    const { ask, nodes, now, roster, state } = this.#components;
    const review = async ({ node, unconfirmed }: QueuedAlert): Promise<NodeId[]> => {
      if (unconfirmed === undefined) return [];
      const { bootEpoch, outage } = unconfirmed;
      if (!nodes.isAlive(node))
        return (await ask(node, "alerts.vouch", { name })) === undefined ? [] : [node];
      if (bootEpoch === 0 || bootEpoch === bootEpochOf(roster, node)) {
        const ids = [outageId(node, outage), outageId(node, outage + 1)];
        state.updateJournal(id, (journal) =>
          withoutIdleFailure(withOutage(settle(journal, ids), node, outage + 1), now()),
        );
      }
      return [];
    };
    return (await Promise.all(state.journal(id).waiting.map(review))).flat();
  }

  /** Sends once, and records the result. @returns the problem, or null */
  async #deliver(
    { id, name }: StoredChannel["record"],
    destination: Destination,
    message: Message,
    droppedReported = 0,
  ): Promise<string | null> {
    const { deliver, logger, now, state } = this.#components;
    try {
      await deliver(destination, message);
      state.updateJournal(id, (journal) => withDelivery(journal, { ...message, droppedReported }, now()));
      return null;
    } catch (error) {
      const problem = errorMessage(error);
      if (this.#failures === 0) logger.warn({ channel: name, problem }, "Could not deliver an alert");
      state.updateJournal(id, (journal) => withFailure(journal, problem, now()));
      return problem;
    }
  }

  #waitAtLeast(delayMs: number): void {
    this.#nextAttemptMs = Math.max(this.#nextAttemptMs, this.#components.clock.monotonic() + delayMs);
  }
}
