import { type BackoffOptions, backoffMs, errorMessage, jitter, SingleTimer } from "@pi-controller/runtime";
import type { ChannelRecord, ChannelStore, StoredChannel } from "../channels/channel-store.ts";
import type { Destination } from "../channels/destination.ts";
import type { Alert } from "../contract/index.ts";
import type { AlertsContext } from "../ports.ts";
import { SERVICES } from "../transports/services.ts";
import { type Batch, BatchPlan } from "./batch-plan.ts";
import { Budget, dailyQuota } from "./budget.ts";
import { Deferrals, withReceipt } from "./deferrals.ts";
import { CRITICAL, ExpressList, PROMPT } from "./express-list.ts";
import {
  enqueue,
  idsOf,
  type Journal,
  plainAlert,
  type QueuedAlert,
  withDelivery,
  withFailure,
  withRefusal,
} from "./journal.ts";
import { JournalExchange, type JournalExchangeComponents } from "./journal-exchange.ts";
import {
  composeMessage,
  DEFAULT_LIMIT,
  nextBatch,
  nextSummary,
  reduceMessage,
  summarize,
  type TextLimit,
  testMessage,
} from "./message.ts";
import { OutageReview } from "./outage-review.ts";
import { isCritical, lastWords, threadOf } from "./threads.ts";
import { DENIED_RETRY, DeliveryError, type Transport } from "./transport.ts";
import { Turns } from "./turns.ts";

const RETRY: BackoffOptions = { initialMs: 5_000, maximumMs: 300_000, jitterFraction: 0.2 };
const CRITICAL_RETRY: BackoffOptions = { ...RETRY, maximumMs: 30_000 };
/** Alerts that arrive within this time of the first share its message. */
const GATHER_MS = 5_000;
/** The least time between two messages, unless the channel's delay is shorter. */
const SPACING_MS = 30_000;
/** How often a holder on standby checks again. */
const STAND_BY_MS = 10_000;
/** After this many failures in a row the next holder tries too, since the fault may be this node's own. */
const FAILURES_BEFORE_HELP = 3;
/** Lets the critical alerts of one cause, such as an alarm and its trip, share a message. */
const EXPRESS_GATHER_MS = 100;
/** How often a node checks on a critical alert that another one should send. */
const EXPRESS_AGAIN_MS = 1_500;
/** A receiver that asks for a pause, or rejects the credentials, is still offered one critical alert. More could earn a ban. */
const MAX_REBUFFS = 2;

export interface AlertSenderComponents
  extends JournalExchangeComponents,
    Pick<AlertsContext, "logger" | "membership" | "newId" | "now" | "random" | "roster" | "timeZone"> {
  readonly store: Pick<ChannelStore, "all" | "holdersOf">;
  readonly transport: Transport;
}

/** Delivers one channel's alerts when it is this node's turn: in regular messages, and critical ones and those of rules in express messages. */
export class AlertSender {
  readonly #components: AlertSenderComponents;
  readonly #exchange: JournalExchange;
  readonly #review: OutageReview;
  readonly #deferrals: Deferrals;
  readonly #plan = new BatchPlan();
  readonly #turns: Turns;
  readonly #express: ExpressList;
  readonly #prompt: ExpressList;
  readonly #expressTimer: SingleTimer;
  readonly #work = new Set<Promise<void>>();
  #isRegularUnderWay = false;
  #channel: StoredChannel | undefined;
  #expressUnderWay = 0;
  /** The ids of the alerts that the express timer is set to check on again. */
  #checked: readonly string[] | undefined;
  /** While a regular message is being delivered: the alerts that express messages have carried past it. */
  #overtaking: Alert[] | undefined;
  #nextAttemptMs = 0;
  #wasEmpty = true;
  #failures = 0;
  /** How often the receiver has asked for a pause or rejected the credentials, since the last regular attempt began. */
  #rebuffs = 0;
  #needsHelp = false;
  #isStopped = false;
  /** Whether the receiver has asked for a pause. The other holders must not step in then. */
  #isThrottled = false;
  /** Why the receiver last refused a message. */
  #refusal = "";

  constructor(components: AlertSenderComponents) {
    this.#components = components;
    this.#exchange = new JournalExchange(components);
    this.#review = new OutageReview(components);
    this.#deferrals = new Deferrals(components);
    this.#turns = new Turns({ ...components, exchange: this.#exchange });
    this.#express = new ExpressList(components.clock, CRITICAL);
    this.#prompt = new ExpressList(components.clock, PROMPT);
    this.#expressTimer = new SingleTimer(components.clock, () => void this.#track(this.#runExpress()));
  }

  /** What other holders need to know before they send. */
  get status(): { readonly isSending: boolean; readonly isFailing: boolean } {
    return {
      isSending: this.#turns.isClaimed,
      isFailing: this.#failures > 0 && this.#needsHelp,
    };
  }

  /** Starts whatever is due. A regular message waits for the one before it. */
  tick(channel: StoredChannel): void {
    this.expedite(channel);
    if (this.#isRegularUnderWay) return;
    this.#isRegularUnderWay = true;
    void this.#track(this.#run(channel)).finally(() => {
      this.#isRegularUnderWay = false;
    });
  }

  /** Sends new express alerts, without waiting for a tick or for any other message. */
  expedite(channel: StoredChannel): void {
    this.#channel = channel;
    const owed = idsOf(this.#owed(channel.record));
    // A new alert must not wait for the next check on an earlier one.
    if (this.#checked !== undefined && owed.some((id) => !this.#checked?.includes(id))) {
      this.#checked = undefined;
      this.#expressTimer.cancel();
    }
    if (owed.length > 0) this.#expressTimer.ensure(EXPRESS_GATHER_MS);
  }

  /** Resolves once nothing is under way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#expressTimer.cancel();
    await Promise.all(this.#work);
  }

  /** Forgets past failures, because the channel was changed or has passed a test. */
  retryNow(): void {
    this.#failures = 0;
    this.#rebuffs = 0;
    this.#nextAttemptMs = 0;
    if (this.#plan.hasSuspects) this.#plan.reset();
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
    const budget = this.#budget(record.id, destination);
    state.updateJournal(record.id, (journal) =>
      problem === null
        ? withDelivery(budget.spend(journal), message, now())
        : withFailure(journal, problem, now()),
    );
    if (problem === null) this.retryNow();
    return problem;
  }

  async #run(channel: StoredChannel): Promise<void> {
    const { clock, state } = this.#components;
    const { destination, record } = channel;
    const isEmpty = state.journal(record.id).waiting.every(({ deferred }) => deferred !== undefined);
    if (isEmpty) [this.#failures, this.#rebuffs] = [0, 0];
    else if (this.#wasEmpty) this.#waitAtLeast(GATHER_MS);
    this.#wasEmpty = isEmpty;
    const recipient = this.#deferrals.due(record.id);
    if (destination !== undefined && !record.paused && clock.monotonic() >= this.#nextAttemptMs) {
      if (this.#mayGo(record.id, destination, state.journal(record.id).waiting))
        await this.#inTurn(channel, () => this.#send(record, destination));
      else if (recipient !== undefined)
        await this.#inTurn(channel, () => this.#deferrals.retry(record.id, destination, recipient));
    }
    await Promise.all(this.#exchange.due(channel).map((node) => this.#exchange.sync(channel, node)));
  }

  #budget(id: string, destination: Destination | undefined): Budget {
    const { now, state, store } = this.#components;
    return new Budget(
      state.journal(id),
      destination ? dailyQuota(destination, store.all()) : Infinity,
      now(),
    );
  }

  /** Whether the budget allows a regular message for any of these alerts. */
  #mayGo(id: string, destination: Destination, alerts: readonly QueuedAlert[]): boolean {
    if (alerts.length === 0) return false;
    const budget = this.#budget(id, destination);
    return alerts.some((alert) => !alert.deferred && (budget.isGatheringDue || budget.hasRoomFor(alert)));
  }

  #track(work: Promise<void>): Promise<void> {
    const tracked: Promise<void> = work
      .catch((error: unknown) => this.#components.logger.warn({ error }, "Could not process the alert queue"))
      .finally(() => this.#work.delete(tracked));
    this.#work.add(tracked);
    return tracked;
  }

  async #inTurn(channel: StoredChannel, send: () => Promise<void>): Promise<void> {
    if (!(await this.#turns.take(channel, "regular", send))) this.#standBy();
  }

  async #runExpress(): Promise<void> {
    const channel = this.#channel;
    if (channel === undefined || this.#owed(channel.record).length === 0) return;
    const { destination, record } = channel;
    this.#checked = idsOf(this.#owed(record));
    // In case another node should send, but does not. The jitter keeps two holders' claims from colliding again.
    this.#expressTimer.set(jitter(this.#components.random, EXPRESS_AGAIN_MS, 0.5));
    if (destination === undefined) await this.#turns.tellHolders(channel);
    else await this.#turns.take(channel, "express", () => this.#sendExpress(record, destination));
    if (this.#owed(record).length === 0) this.#expressTimer.cancel();
  }

  /** The alerts to send at once. */
  #owed({ id, paused }: ChannelRecord): QueuedAlert[] {
    if (paused || this.#isStopped || this.#rebuffs >= MAX_REBUFFS) return [];
    const { waiting } = this.#components.state.journal(id);
    // Only a critical alert is worth troubling a receiver that is failing, or has asked for a pause.
    const isHealthy = this.#failures === 0 && this.#rebuffs === 0;
    const urgent = [...this.#express.update(waiting), ...(isHealthy ? this.#prompt.update(waiting) : [])];
    if (urgent.length === 0) return [];
    const budget = this.#budget(id, this.#channel?.destination);
    const owed = urgent.filter((alert) => budget.hasRoomFor(alert));
    // An outage that may be false goes through the review of the regular messages, which starts now.
    const doubted = new Set(waiting.filter(({ unconfirmed }) => unconfirmed).map(threadOf));
    const toReview = owed.filter((alert) => doubted.has(threadOf(alert)));
    if (toReview.length > 0 && this.#rebuffs === 0) this.#nextAttemptMs = 0;
    this.#express.remove(toReview);
    return owed.filter((alert) => !toReview.includes(alert));
  }

  /** Makes one attempt, beside any message that is under way. If it fails, the regular messages take over. */
  async #sendExpress(record: ChannelRecord, destination: Destination): Promise<void> {
    const { state, timeZone } = this.#components;
    const owed = this.#owed(record);
    if (owed.length === 0) return;
    const threads = new Set(owed.map(threadOf));
    const related = state
      .journal(record.id)
      .waiting.filter((alert) => !alert.deferred && threads.has(threadOf(alert)));
    const alerts = nextBatch(related.map(plainAlert), limitOf(destination), timeZone());
    this.#overtaking?.push(...alerts);
    this.#expressUnderWay++;
    const failure = await this.#attempt(record, destination, { alerts, form: "full" });
    this.#expressUnderWay--;
    if (failure === undefined) {
      if (this.#failures > 0 && !this.#isThrottled) this.retryNow();
      return;
    }
    this.#plan.reset();
    if (this.#rebuffs > 0) {
      // It does not count as a failure, which would bring the other holders in.
      this.#rebuffs++;
      return this.#waitAtLeast(failure.retryAfterMs ?? 0);
    }
    this.#nextAttemptMs = 0;
    if (failure.kind !== "refused") this.#backOff(record, failure);
  }

  async #send(record: ChannelRecord, destination: Destination): Promise<void> {
    const { state, timeZone } = this.#components;
    const { doubtful, problem } = await this.#review.run(record, destination);
    // Its alerts must not be sent twice, or after their all-clears.
    if (this.#expressUnderWay > 0) return;
    const ready = state
      .journal(record.id)
      .waiting.filter(
        ({ deferred, node, topic }) => !deferred && (topic !== "nodes" || !doubtful.includes(node)),
      )
      .map(plainAlert);
    const { isGatheringDue, isLow } = this.#budget(record.id, destination);
    const alerts = (isLow ? nextSummary : nextBatch)(ready, limitOf(destination), timeZone());
    // The budget is checked again, because other nodes may just have reported messages that they sent.
    const batch = this.#mayGo(record.id, destination, ready)
      ? this.#plan.next(ready, { alerts, form: isLow ? "summary" : "full" })
      : undefined;
    if (batch === undefined) {
      return problem === undefined
        ? this.#standBy()
        : this.#backOff(record, new DeliveryError("temporary", problem));
    }
    this.#rebuffs = 0;
    const overtaking: Alert[] = [];
    this.#overtaking = overtaking;
    const failure = await this.#attempt(record, destination, batch, { isGathered: isGatheringDue });
    this.#overtaking = undefined;
    state.updateJournal(record.id, (journal) => enqueue(journal, lastWords(batch.alerts, overtaking)));
    if (failure !== undefined) {
      if (this.#plan.failed(failure.kind)) this.#refusal = failure.message;
      else this.#backOff(record, failure);
      return;
    }
    this.#plan.delivered();
    this.#failures = 0;
    if (!this.#plan.hasSuspects) this.#waitAtLeast(Math.min(SPACING_MS, record.delaySeconds * 1_000));
  }

  /** @returns undefined if the batch was delivered */
  async #attempt(
    record: ChannelRecord,
    destination: Destination,
    batch: Batch,
    pace: { readonly isGathered?: boolean } = {},
  ): Promise<DeliveryError | undefined> {
    this.#express.remove(batch.alerts);
    this.#prompt.remove(batch.alerts);
    try {
      await this.#deliver(record, destination, batch);
      const budget = this.#budget(record.id, destination);
      this.#components.state.updateJournal(record.id, (journal) => budget.spend(journal, pace));
      return undefined;
    } catch (error) {
      return error instanceof DeliveryError ? error : new DeliveryError("temporary", errorMessage(error));
    }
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
      form === "summary" ? summarize(alerts) : alerts,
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
    const delivery = { alerts, droppedReported: form === "title" ? 0 : dropped };
    update((journal) => withReceipt(withDelivery(journal, delivery, now()), alerts, receipt, now()));
  }

  #backOff({ id, name }: ChannelRecord, { kind, message: problem, retryAfterMs }: DeliveryError): void {
    const { logger, now, random, state } = this.#components;
    if (++this.#failures === 1) logger.warn({ channel: name, problem }, "Could not deliver an alert");
    state.updateJournal(id, (journal) => withFailure(journal, problem, now()));
    this.#isThrottled = retryAfterMs !== undefined;
    if (this.#isThrottled || kind === "denied") this.#rebuffs++;
    const isUrgent =
      kind === "temporary" && state.journal(id).waiting.some((alert) => isCritical(alert) && !alert.deferred);
    this.#needsHelp = !this.#isThrottled && (isUrgent || this.#failures >= FAILURES_BEFORE_HELP);
    const usual = kind === "denied" ? DENIED_RETRY : RETRY;
    this.#waitAtLeast(backoffMs(this.#failures, isUrgent ? CRITICAL_RETRY : usual, random));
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
