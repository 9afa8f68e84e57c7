import { nameOf } from "@pi-controller/device-model";
import { Reconciler, repeat, type Service, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type MeshEvent, type NodeId } from "@pi-controller/schema";
import type { ChannelStore, StoredChannel } from "./channels/channel-store.ts";
import type { Alert, CustomAlert, LastingAlarm, TestResult } from "./contract/index.ts";
import type { AlertsContext, AlertsPorts } from "./ports.ts";
import { AlertSender } from "./queue/alert-sender.ts";
import { AlertState } from "./queue/alert-state.ts";
import { emptyJournal, enqueue, merge, type QueuedAlert } from "./queue/journal.ts";
import { publishAddress, withLinks } from "./queue/links.ts";
import type { Transport } from "./queue/transport.ts";
import type { Method } from "./records.ts";
import { answer, asker, type Handlers } from "./requests.ts";
import { ConditionWatch } from "./sources/condition-watch.ts";
import { ProblemConditions } from "./sources/conditions.ts";
import { DepartureTracker } from "./sources/departures.ts";
import { alertOfEvent } from "./sources/event-alerts.ts";
import { LastingAlarms } from "./sources/lasting-alarms.ts";
import { alertId, newAlert } from "./sources/new-alert.ts";
import { Outages } from "./sources/outages.ts";
import { Reminders } from "./sources/reminders.ts";
import { mentionsTrouble, Removals } from "./sources/removals.ts";
import { KIT_USED } from "./sources/security-alerts.ts";
import { queueFormat } from "./state-files.ts";
import { AlertViews } from "./views.ts";

const TICK_MS = 2_000;
/** How often the address of the web UI is published. */
const UPKEEP_MS = 10_000;

export interface AlertingComponents extends AlertsContext, AlertsPorts {
  readonly store: ChannelStore;
  /** @param stopped aborts when the service stops */
  readonly delivery: (stopped: AbortSignal) => Transport;
}

/** The running parts of one channel. */
interface Worker {
  readonly alertSender: AlertSender;
  readonly outages: Outages;
  readonly conditions: ConditionWatch;
  secretDigest: string;
}

/** Connects the parts of alerting. It runs on every node of a mesh that has a channel. */
export class Alerting implements Service {
  readonly name = "alerts";
  readonly views: AlertViews;
  readonly #parts;
  readonly #problems: ProblemConditions;
  readonly #removals: Removals;
  readonly #lasting: LastingAlarms;
  readonly #reminders: Reminders;
  readonly #stopped = new AbortController();
  readonly #subscriptions = new Subscriptions();
  readonly #urgentCheck: SingleTimer;
  readonly #upkeep: Reconciler;
  /** By channel id. */
  readonly #workers = new Map<string, Worker>();
  #isCaughtUp = false;

  constructor(components: AlertingComponents) {
    const { signal } = this.#stopped;
    const base = {
      ...components,
      ask: asker(components, signal),
      transport: withLinks(components, components.delivery(signal)),
    };
    const state = new AlertState({ ...base, file: components.state.open("queue", queueFormat) });
    const departures = new DepartureTracker({ ...base, state });
    this.#parts = { ...base, state, departures };
    this.#problems = new ProblemConditions(this.#parts);
    this.#removals = new Removals(components);
    this.#lasting = new LastingAlarms(this.#parts);
    this.#reminders = new Reminders(this.#parts);
    this.#urgentCheck = new SingleTimer(components.clock, () => this.#watchConditions());
    this.#upkeep = new Reconciler(components, {
      pass: () => this.#keepUp(),
      failureMessage: "Could not update the alert channels",
      // It is triggered every UPKEEP_MS anyway.
      retry: false,
    });
    this.views = new AlertViews(this.#parts);
  }

  async start(): Promise<void> {
    const { caughtUp, clock, findings, logger, observeEvents, state, store } = this.#parts;
    const onError = (error: unknown) => logger.warn({ error }, "Could not check for alerts");
    await state.load();
    this.#subscriptions.add(
      observeEvents((event) => this.#onEvent(event)),
      // Deferred, so that an alert never delays an output.
      findings.observe(() => this.#urgentCheck.ensure(0)),
      this.#urgentCheck,
      store.resources.observe(() => this.#upkeep.trigger()),
      repeat(clock, TICK_MS, () => this.#tick(), onError),
      repeat(clock, UPKEEP_MS, () => this.#upkeep.trigger(), onError),
    );
    this.#upkeep.trigger();
    void caughtUp.then(() => {
      this.#isCaughtUp = true;
    });
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#upkeep.stop();
    this.#stopped.abort();
    await Promise.all([
      this.#upkeep.settled(),
      ...[...this.#workers.values()].map(({ alertSender }) => alertSender.stop()),
    ]);
    await this.#parts.state.close();
  }

  /**
   * @param pace `isPrompt` sends it without waiting for other alerts
   * @returns the channels that will deliver the alert, and whether it is on this node's disk
   */
  async send(
    { id, ...alert }: CustomAlert,
    pace: Pick<QueuedAlert, "isPrompt"> = {},
  ): Promise<{ channels: string[]; isSaved: boolean }> {
    const { newId, nodes, now, state, store } = this.#parts;
    const fields = {
      ...alert,
      id: alertId("custom", id ?? newId()),
      topic: "rules",
      node: nodes.self,
    } as const;
    const channels = this.#raise({ ...newAlert(fields, now()), ...pace }, store.all());
    return { channels, isSaved: await state.saved() };
  }

  /** See `AlertSender.raise` in `ports.ts`. Resolves once it is on this node's disk, unless that is full. */
  async raise(alarm: LastingAlarm): Promise<void> {
    this.#lasting.raise(alarm);
    this.#watchConditions();
    await this.#parts.state.saved();
  }

  async clear(key: string, reason?: string, detail?: string): Promise<void> {
    this.#lasting.clear(key, reason, detail);
    this.#watchConditions();
    await this.#parts.state.saved();
  }

  /** See `AlertSender.isSending` in `ports.ts`. */
  isSending(): boolean {
    const { nodes, state, store } = this.#parts;
    return store
      .all()
      .some(
        ({ record }) =>
          !record.paused &&
          state
            .journal(record.id)
            .waiting.some(({ node, topic }) => node === nodes.self && topic === "rules"),
      );
  }

  raisedKeys(): readonly string[] {
    return this.#lasting.raisedKeys();
  }

  /** Sends a test message from this node. @throws MeshError NOT_FOUND; FAILED_PRECONDITION unless it is a holder */
  async test(name: string): Promise<TestResult> {
    const { nodes, store } = this.#parts;
    const channel = store.get(name);
    const sender = nodes.nameOf(nodes.self);
    if (channel.destination === undefined) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${sender} does not have the secret for ${name} yet. Try again`,
      );
    }
    return {
      sender,
      problem: await this.#workerOf(channel).alertSender.test(
        channel,
        channel.destination,
        channel.record.displayName,
      ),
    };
  }

  answer(
    method: Method,
    request: { readonly from: NodeId; readonly payload: Uint8Array },
  ): Promise<Uint8Array> {
    return answer(this.#handlers, method, request);
  }

  readonly #handlers: Handlers = {
    "alerts.ping": () => ({}),
    "alerts.sync": ({ channel: id, journal }, from) => {
      const { nodes, state, store } = this.#parts;
      const channel = this.#held(id);
      // Only holders can know what was delivered.
      const offered = store.holdersOf(channel).includes(from)
        ? journal
        : { ...emptyJournal, waiting: journal.waiting, dropped: journal.dropped };
      state.updateJournal(id, (own) => merge(own, offered, nodes.all()));
      this.#expedite();
      return { journal: state.journal(id), ...this.#workerOf(channel).alertSender.status };
    },
    "alerts.report": ({ channel, withAlerts }) => this.views.ownReport(this.#held(channel), withAlerts),
  };

  #held(id: string): StoredChannel {
    const channel = this.#parts.store
      .all()
      .find(({ destination, record }) => record.id === id && destination !== undefined);
    if (channel === undefined)
      throw new MeshError("FAILED_PRECONDITION", "This node does not have the channel's secret");
    return channel;
  }

  /** Gossip may lose an event, so its source queues the alert as well. Holders cover for a source that fails first. */
  #onEvent(event: MeshEvent): void {
    const { departures, devices, nodes, store } = this.#parts;
    if (this.#workers.size > 0) departures.onEvent(event);
    const alert = alertOfEvent(event, {
      node: (id) => nodes.nameOf(id),
      device: (id) => devices.get(id),
      deviceCalled: (name) => devices.list().find((info) => nameOf(info) === name),
    });
    if (alert === undefined) return;
    const channels = store
      .all()
      .filter(({ destination }) => destination !== undefined || event.source === nodes.self);
    this.#raise(alert, channels, { ignoresTopics: event.type === KIT_USED });
  }

  /** @returns the names of the channels that want the alert */
  #raise(alert: QueuedAlert, channels: readonly StoredChannel[], { ignoresTopics = false } = {}): string[] {
    const records = channels.map(({ record }) => record);
    const wanting = records.filter(
      (record) => !record.paused && (ignoresTopics || record.topics.some((each) => each === alert.topic)),
    );
    for (const { id } of wanting) this.#parts.state.updateJournal(id, (journal) => enqueue(journal, [alert]));
    this.#expedite();
    return wanting.map(({ name }) => name);
  }

  #expedite(): void {
    if (!this.#isCaughtUp) return;
    for (const channel of this.#parts.store.all()) this.#workerOf(channel).alertSender.expedite(channel);
  }

  #tick(): void {
    const { departures, store } = this.#parts;
    const channels = store.all();
    if (channels.length === 0) return;
    departures.tick();
    for (const alert of this.#removals.take()) this.#endAlertsOfNode(alert);
    this.#watchConditions();
    this.#reminders.tick(channels.map(({ record }) => record));
    for (const channel of channels) {
      const worker = this.#workerOf(channel);
      if (worker.secretDigest !== channel.record.secretDigest) worker.alertSender.retryNow();
      worker.secretDigest = channel.record.secretDigest;
      worker.outages.tick(channel);
      // The channel may have been paused, changed or deleted while this node was off.
      if (this.#isCaughtUp) worker.alertSender.tick(channel);
    }
  }

  /** Sends the closing alert to the channels that have reported trouble with that node. */
  #endAlertsOfNode(closing: Alert): void {
    const { state, store } = this.#parts;
    const told = store.all().filter(({ record }) => mentionsTrouble(state.journal(record.id), closing.node));
    this.#raise(closing, told, { ignoresTopics: true });
  }

  #watchConditions(): void {
    const { findings, store } = this.#parts;
    const conditions = [...this.#problems.of(findings.current()), ...this.#lasting.conditions()];
    for (const channel of store.all()) {
      const own = conditions.filter(({ isMeshWide }) => !isMeshWide || channel.destination !== undefined);
      this.#workerOf(channel).conditions.tick(channel.record, own, () => store.isSender(channel));
    }
    this.#lasting.prune();
    this.#expedite();
  }

  #workerOf({ record }: StoredChannel): Worker {
    const worker = this.#workers.get(record.id) ?? {
      alertSender: new AlertSender(this.#parts),
      outages: new Outages(this.#parts),
      conditions: new ConditionWatch(this.#parts),
      secretDigest: record.secretDigest,
    };
    this.#workers.set(record.id, worker);
    return worker;
  }

  async #keepUp(): Promise<void> {
    const { state, store } = this.#parts;
    await store.resources.log.adopt();
    const isComplete = store.resources.log.unverified().length === 0;
    const channels = store.all();
    const isGone = (id: string) => !channels.some(({ record }) => record.id === id);
    for (const id of [...this.#workers.keys()].filter(isGone)) {
      void this.#workers.get(id)?.alertSender.stop();
      this.#workers.delete(id);
    }
    // A channel that could not be verified yet may be the one that a queue belongs to.
    if (isComplete) for (const id of state.channels().filter(isGone)) state.forgetChannel(id);
    await publishAddress(this.#parts);
  }
}
