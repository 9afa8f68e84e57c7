import { createHash } from "node:crypto";
import { fillText, titleOf } from "@pi-controller/device-model";
import { type Collection, canonicalJson } from "@pi-controller/document";
import { Reconciler, SerialQueue, SingleTimer, unlessLate } from "@pi-controller/runtime";
import { alertPage } from "../alert-page.ts";
import { conditionDevicesOf, type RuleAlert, type RuleSpec } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";
import { type AlarmRecord, alarmKey, alarmsCollection, rulesCollection } from "../published.ts";

type Kind = AlarmRecord["kind"];
type Components = Pick<
  RulesComponents,
  "alerts" | "clock" | "devices" | "documents" | "events" | "logger" | "nodes" | "now" | "random"
>;

const KINDS: readonly Kind[] = ["alarm", "unknown"];
/** A slow or full card must not hold back an alert. */
const SAVE_WITHIN_MS = 2_000;
/** The alerts port ignores an alarm while the mesh has no channel, and ignores one that it already has. */
const OFFER_EVERY_MS = 60_000;
const RULE_LOST =
  "The rule was lost from its node's disk: the cause may still be there, and nothing is watching it. Save the rule again.";

/**
 * The raised alarms of this node's rules. They are kept in its document, where they outlast restarts and edits, and where
 * other nodes see them. A change is saved before it is sent, so that a power cut in between repeats nothing.
 */
export class RuleAlarms {
  readonly #components: Components;
  readonly #records: Collection<AlarmRecord>;
  /** By `alarmKey`. */
  readonly #raised = new Map<string, AlarmRecord>();
  readonly #saving: Reconciler;
  readonly #sending = new SerialQueue();
  readonly #offerTimer: SingleTimer;

  constructor(components: Components) {
    this.#components = components;
    this.#records = components.documents.own.collection(alarmsCollection);
    this.#saving = new Reconciler(components, {
      pass: () => this.#save(),
      failureMessage: "Could not publish this node's alarms",
    });
    this.#offerTimer = new SingleTimer(components.clock, () => this.#offer());
  }

  /** @param rules the names of the rules that this node has loaded */
  start(rules: readonly string[]): void {
    const { alerts, documents } = this.#components;
    const published = documents.own.collection(rulesCollection);
    for (const record of this.#records.all()) this.#raised.set(alarmKey(record), record);
    for (const { kind, rule } of this.#records.all()) {
      if (rules.includes(rule)) continue;
      this.end(rule, kind, published.get(rule) === undefined ? "The rule no longer exists." : RULE_LOST);
    }
    const known = new Set(this.#raised.keys());
    this.#send(async () => {
      for (const key of await alerts.raisedKeys()) {
        if (!known.has(key) && !this.#raised.has(key))
          await alerts.clear(key, "It ended as its node restarted.");
      }
    });
    this.#offer();
  }

  async stop(): Promise<void> {
    this.#offerTimer.cancel();
    await this.#sending.drained();
    this.#saving.stop();
  }

  get(rule: string, kind: Kind): AlarmRecord | undefined {
    return this.#raised.get(alarmKey({ kind, rule }));
  }

  raise(
    spec: RuleSpec,
    kind: Kind,
    { severity, text, title: sent }: RuleAlert & { readonly text: string },
  ): void {
    const { events, nodes, now } = this.#components;
    const title = kind === "alarm" && spec.alert !== undefined ? publicTitle(spec, spec.alert) : sent;
    const record: AlarmRecord = {
      rule: spec.name,
      kind,
      title,
      ...(sent !== title && { sentTitle: sent.slice(0, 120) }),
      severity,
      text: text.slice(0, 1_000),
      since: new Date(now()).toISOString(),
      devices: conditionDevicesOf(spec).slice(0, 128),
      condition: conditionDigestOf(spec),
      ...(kind === "alarm" && reminderOf(spec)),
    };
    this.#raised.set(alarmKey(record), record);
    this.#saving.trigger();
    this.#offer([record]);
    if (kind === "alarm")
      events.emit("rules.alarm.raised", { node: nodes.self, data: { name: spec.name, title, severity } });
  }

  /**
   * Does nothing unless it is raised.
   *
   * @param reason why it ends, if that is not an all-clear
   * @param detail the readings and the like, for the message
   */
  end(rule: string, kind: Kind, reason?: string, detail?: string): void {
    const { alerts, events, nodes } = this.#components;
    const record = this.get(rule, kind);
    if (record === undefined) return;
    this.#raised.delete(alarmKey(record));
    this.#saving.trigger();
    this.#send(() => alerts.clear(alarmKey(record), reason, detail));
    if (kind !== "alarm") return;
    // The rest of the reason quotes readings, which not every reader of events may see.
    const [summary] = reason?.split(/[:\n]/) ?? [];
    const data = { name: rule, title: record.title, ...(summary !== undefined && { reason: summary }) };
    events.emit("rules.alarm.ended", { node: nodes.self, data });
  }

  /** Ends whatever a rule has raised. @returns whether that included its alarm */
  withdraw(rule: string, reason: string): boolean {
    const wasRaised = this.get(rule, "alarm") !== undefined;
    for (const kind of KINDS) this.end(rule, kind, reason);
    return wasRaised;
  }

  /**
   * Carries an alarm over to the rule's current version, with its new title, severity and reminders.
   *
   * @returns why that version cannot keep what the rule has raised
   */
  adopt(spec: RuleSpec): string | undefined {
    const { alert, enabled, name } = spec;
    const alarm = this.get(name, "alarm");
    const record = alarm ?? this.get(name, "unknown");
    if (record === undefined) return undefined;
    if (!enabled) return "The rule was disabled.";
    if (alert === undefined || record.condition !== conditionDigestOf(spec)) return "The rule was changed.";
    if (alarm === undefined) return undefined;
    const { remindEverySeconds: _, sentTitle, ...unchanged } = alarm;
    const title = publicTitle(spec, alert);
    const edited = {
      ...unchanged,
      title,
      ...(title === alarm.title && sentTitle !== undefined && { sentTitle }),
      severity: alert.severity,
      ...reminderOf(spec),
    };
    if (canonicalJson(edited) !== canonicalJson(alarm)) {
      this.#raised.set(alarmKey(alarm), edited);
      this.#saving.trigger();
      this.#offer([edited]);
    }
    return undefined;
  }

  #offer(records: readonly AlarmRecord[] = [...this.#raised.values()]): void {
    for (const record of records) {
      const { devices, remindEverySeconds, rule, severity, text, title } = record;
      const alarm = {
        key: alarmKey(record),
        severity,
        title: record.sentTitle ?? title,
        text,
        remindEverySeconds,
      };
      this.#send(() =>
        this.#components.alerts.raise({
          ...alarm,
          page: alertPage(rule, devices?.map(this.#components.devices.nameOf)),
        }),
      );
      this.#offerTimer.ensure(OFFER_EVERY_MS);
    }
  }

  /** Calls the port in order. It writes to the card too, so both waits count from now and do not add up along the queue. */
  #send(work: () => Promise<void>): void {
    const { clock, logger } = this.#components;
    const bounded = (wait: Promise<void>) => unlessLate(clock, SAVE_WITHIN_MS, wait, () => Promise.resolve());
    const result = Promise.withResolvers<void>();
    const saved = bounded(this.#saving.settled());
    const sent = bounded(
      result.promise.catch((error: unknown) => logger.warn({ error }, "Could not send an alarm")),
    );
    void this.#sending.always(() => {
      result.resolve(saved.then(work));
      return sent;
    });
  }

  async #save(): Promise<void> {
    for (const key of new Set([...this.#records.all().map(alarmKey), ...this.#raised.keys()])) {
      const record = this.#raised.get(key);
      await (record === undefined ? this.#records.delete(key) : this.#records.put(key, record));
    }
  }
}

function reminderOf({ remindEverySeconds }: RuleSpec): Pick<AlarmRecord, "remindEverySeconds"> {
  return remindEverySeconds === undefined ? {} : { remindEverySeconds };
}

function conditionDigestOf(spec: RuleSpec): string {
  return createHash("sha256")
    .update(canonicalJson(spec.while ?? {}))
    .digest("base64url");
}

/** Stands for a value while a title is split. No title can contain it. */
const VALUE = "\0";
const CLAUSE_START = /(?=[:,;] | \p{Pd} | \()|(?<=[.!?])(?= )/u;

/**
 * An alarm's title without its values. Tiles and events show it to people who may not see all of the rule's devices.
 * "Open a window: {co2}" ends before its first clause with a value. If that leaves nothing, the rule's own title stands in.
 */
export function publicTitle(spec: Pick<RuleSpec, "displayName" | "name">, { title }: RuleAlert): string {
  const clauses = fillText(title, () => VALUE).split(CLAUSE_START);
  const end = clauses.findIndex((clause) => clause.includes(VALUE));
  return (end < 0 ? clauses : clauses.slice(0, end)).join("") || titleOf(spec);
}
