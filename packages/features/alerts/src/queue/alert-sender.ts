import { type BackoffOptions, backoffMs, errorMessage, jitter } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { StoredChannel } from "../channels/channel-store.ts";
import type { Destination } from "../channels/destination.ts";
import type { AlertsContext } from "../ports.ts";
import type { ChannelRecord } from "../records.ts";
import { SERVICES } from "../transports/services.ts";
import { type Batch, BatchPlan } from "./batch-plan.ts";
import { Deferrals, withReceipt } from "./deferrals.ts";
import { type Journal, plainAlert, withDelivery, withFailure, withRefusal } from "./journal.ts";
import { JournalExchange, type JournalExchangeComponents } from "./journal-exchange.ts";
import {
  composeMessage,
  DEFAULT_LIMIT,
  nextBatch,
  reduceMessage,
  type TextLimit,
  testMessage,
} from "./message.ts";
import { OutageReview } from "./outage-review.ts";
import { DENIED_RETRY, DeliveryError, type Transport } from "./transport.ts";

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
    Pick<AlertsContext, "logger" | "membership" | "newId" | "now" | "random" | "roster" | "timeZone"> {
  readonly transport: Transport;
}

/** Delivers one channel's alerts when it is this node's turn. */
export class AlertSender {
  readonly #components: AlertSenderComponents;
  readonly #exchange: JournalExchange;
  readonly #review: OutageReview;
  readonly #deferrals: Deferrals;
  readonly #plan = new BatchPlan();
  readonly #silentSinceMs = new Map<NodeId, number>();
  #work: Promise<void> | undefined;
  #nextAttemptMs = 0;
  #wasEmpty = true;
  #failures = 0;
  #isSending = false;
  /** Whether the receiver has asked for a pause. The other holders must not step in then. */
  #isThrottled = false;
  /** Why the receiver last refused a message. */
  #refusal = "";

  constructor(components: AlertSenderComponents) {
    this.#components = components;
    this.#exchange = new JournalExchange(components);
    this.#review = new OutageReview(components);
    this.#deferrals = new Deferrals(components);
  }

  /** What other holders need to know before they send. */
  get status(): { readonly isSending: boolean; readonly isFailing: boolean } {
    return {
      isSending: this.#isSending,
      isFailing: this.#failures >= FAILURES_BEFORE_HELP && !this.#isThrottled,
    };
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
    if (this.#plan.isSplit) this.#plan.reset();
  }

  /** @returns why the test message was not delivered, or null */
  async test(
    { record }: StoredChannel,
    destination: Destination,
    displayName = record.name,
  ): Promise<string | null> {
    const { newId, nodes, now, state, transport } = this.#components;
    const message = testMessage(newId(), displayName, nodes.nameOf(nodes.self));
    const problem = await transport
      .deliver(destination, message)
      .then(([missed]) => missed?.problem ?? null, errorMessage);
    state.updateJournal(record.id, (journal) =>
      problem === null ? withDelivery(journal, message, now()) : withFailure(journal, problem, now()),
    );
    if (problem === null) this.retryNow();
    return problem;
  }

  async #run(channel: StoredChannel): Promise<void> {
    const { clock, state } = this.#components;
    const { record, secret } = channel;
    const isEmpty = state.journal(record.id).waiting.every(({ deferred }) => deferred !== undefined);
    if (isEmpty) this.#failures = 0;
    else if (this.#wasEmpty) this.#waitAtLeast(GATHER_MS);
    this.#wasEmpty = isEmpty;
    const recipient = this.#deferrals.due(record.id);
    if (secret !== undefined && !record.paused && clock.monotonic() >= this.#nextAttemptMs) {
      const { destination } = secret;
      if (!isEmpty) await this.#inTurn(channel, () => this.#send(record, destination));
      else if (recipient !== undefined)
        await this.#inTurn(channel, () => this.#deferrals.retry(record.id, destination, recipient));
    }
    await Promise.all(this.#exchange.due(channel).map((node) => this.#exchange.sync(channel, node)));
  }

  /** Calls `send` if it is this node's turn. */
  async #inTurn(channel: StoredChannel, send: () => Promise<void>): Promise<void> {
    const { holders, nodes } = this.#components;
    const first = holders.of(channel).find((node) => nodes.isAlive(node));
    // A holder that is only standing by must not hold up the first one with its claim.
    if (first !== nodes.self && !(await this.#isOwnTurn(channel))) return this.#standBy();
    // Each holder makes its claim before it asks the others, so two that can reach each other never both send.
    this.#isSending = true;
    try {
      if (await this.#isOwnTurn(channel)) await send();
      else this.#standBy();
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

  async #send(record: ChannelRecord, destination: Destination): Promise<void> {
    const { state } = this.#components;
    const { doubtful, problem } = await this.#review.run(record, destination);
    const ready = state
      .journal(record.id)
      .waiting.filter(
        ({ deferred, node, topic }) => !deferred && (topic !== "nodes" || !doubtful.includes(node)),
      )
      .map(plainAlert);
    const batch = this.#plan.next(ready, () =>
      nextBatch(ready, limitOf(destination), this.#components.timeZone()),
    );
    if (batch === undefined) {
      return problem === undefined
        ? this.#standBy()
        : this.#backOff(record, new DeliveryError("temporary", problem));
    }
    try {
      await this.#deliver(record, destination, batch);
    } catch (error) {
      const failure =
        error instanceof DeliveryError ? error : new DeliveryError("temporary", errorMessage(error));
      if (this.#plan.failed(failure.kind)) this.#refusal = failure.message;
      else this.#backOff(record, failure);
      return;
    }
    this.#plan.delivered();
    this.#failures = 0;
    if (!this.#plan.isSplit) this.#waitAtLeast(Math.min(SPACING_MS, record.delaySeconds * 1_000));
  }

  /** Sends a batch, and records its delivery. @throws DeliveryError */
  async #deliver(
    { id, name }: ChannelRecord,
    destination: Destination,
    { alerts, form }: Batch,
  ): Promise<void> {
    const { logger, nodes, now, state, timeZone, transport } = this.#components;
    const update = (change: (journal: Journal) => Journal) => state.updateJournal(id, change);
    const { dropped, droppedReported } = state.journal(id);
    const whole = composeMessage(
      alerts,
      nodes.nameOf(nodes.self),
      Math.max(dropped - droppedReported, 0),
      timeZone(),
    );
    const receipt = await transport.deliver(destination, reduceMessage(whole, form, limitOf(destination)));
    if (form === "notice") {
      const problem = this.#refusal;
      logger.warn({ channel: name, problem }, "Set aside an alert that the receiver refuses");
      return update((journal) => withFailure(withRefusal(journal, alerts, problem), problem, now()));
    }
    const delivery = { alerts, droppedReported: form === "full" ? dropped : 0 };
    update((journal) => withReceipt(withDelivery(journal, delivery, now()), alerts, receipt, now()));
  }

  #backOff({ id, name }: ChannelRecord, { kind, message: problem, retryAfterMs }: DeliveryError): void {
    const { logger, now, random, state } = this.#components;
    if (++this.#failures === 1) logger.warn({ channel: name, problem }, "Could not deliver an alert");
    state.updateJournal(id, (journal) => withFailure(journal, problem, now()));
    this.#isThrottled = retryAfterMs !== undefined;
    this.#waitAtLeast(backoffMs(this.#failures, kind === "denied" ? DENIED_RETRY : RETRY, random));
    this.#waitAtLeast(retryAfterMs ?? 0);
  }

  #standBy(): void {
    this.#waitAtLeast(jitter(this.#components.random, STAND_BY_MS, 0.5));
  }

  #waitAtLeast(delayMs: number): void {
    this.#nextAttemptMs = Math.max(this.#nextAttemptMs, this.#components.clock.monotonic() + delayMs);
  }
}

function limitOf(destination: Destination): TextLimit {
  return destination.kind === "webhook" && destination.format
    ? SERVICES[destination.format].limit
    : DEFAULT_LIMIT;
}
