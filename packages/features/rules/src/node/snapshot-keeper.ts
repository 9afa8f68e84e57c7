import type { Formulas } from "@pi-controller/device-model/formula-input";
import { readSnapshot, type Snapshot } from "@pi-controller/device-model/snapshot";
import { canonicalJson } from "@pi-controller/document";
import { RateLimiter, SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import { MINUTE_MS } from "@pi-controller/schema";
import * as z from "zod";
import { inputsOf, isOff, outputsOf, type RuleSpec, settingsOf } from "../contract/index.ts";
import { Past } from "../engine/past.ts";
import type { RunningRule } from "../engine/running-rule.ts";
import { type RuleSnapshot, ruleSnapshotSchema } from "../engine/snapshot.ts";
import type { RulesComponents } from "../ports.ts";
import { nextDurationMs, withoutTimers, withTimers, worstCaseOf } from "./card-snapshots.ts";
import type { StoredRule } from "./rule-file.ts";

/** How long a busy rule has to stay unchanged before it gets an exact snapshot again. */
const QUIET_MS = 10 * MINUTE_MS;
/** Only the age of a snapshot shows that a power cut was short, so it is renewed while a hazardous output could resume. */
const RENEW_HAZARDOUS_MS = 5 * MINUTE_MS;
/** As for a formula sensor, a power cut loses this much of a long average, and all of a shorter one. */
const RENEW_AVERAGES_MS = 60 * MINUTE_MS;
const LONG_AVERAGE_MS = 6 * 60 * MINUTE_MS;

/** What the output guard carries to the next peer. */
const memoSchema = z.object({ revision: z.string(), snapshot: z.looseObject({}) });

/** Limits writes to the card. Timers get only a share, so that they never crowd out a pause or the state of a trigger. */
export type WriteBudget = Readonly<Record<"all" | "timers", RateLimiter>>;

function budgetOf(bursts: Record<keyof WriteBudget, number>, everySeconds: number): WriteBudget {
  return {
    all: new RateLimiter({ burst: bursts.all, perSecond: 1 / everySeconds, maxSenders: 1 }),
    timers: new RateLimiter({ burst: bursts.timers, perSecond: 0.5 / everySeconds, maxSenders: 1 }),
  };
}

/** The budget that the rules of a node share. */
export function nodeBudget(): WriteBudget {
  return budgetOf({ all: 200, timers: 100 }, 300);
}

interface Components extends Pick<RulesComponents, "clock" | "devices" | "lastRanAtMs" | "now"> {
  readonly budget: WriteBudget;
  readonly save: (isUrgent: boolean) => void;
  readonly running: () => RunningRule | undefined;
}

/**
 * Passes a rule's snapshot to the node's store, and keeps a copy in the rule's record for a power cut. A rule that exceeds its
 * budget of writes gets the worst case instead, and not a delayed write: an outdated snapshot would fire the rule twice.
 */
export class SnapshotKeeper {
  readonly #components: Components;
  readonly #record: StoredRule;
  readonly #share: RuleSpec;
  readonly #key: string;
  readonly #budget = budgetOf({ all: 20, timers: 16 }, 900);
  /** Enough for a run of six hours, or four hours every day. Renewals also count against the node's budget. */
  readonly #renewals = new RateLimiter({ burst: 72, perSecond: 1 / 1_800, maxSenders: 1 });
  /** Set while the record has a more cautious snapshot than the latest. */
  readonly #quiet: SingleTimer;
  /** Lets the changes of one turn of the event loop count as one. */
  readonly #turn: SingleTimer;
  readonly #duration: SingleTimer;
  readonly #renewal: SingleTimer;
  #latest: RuleSnapshot;
  #written: RuleSnapshot;
  /** The snapshots to save, as of the last update. */
  #wantedText = "";
  #unkeep: Unsubscribe | undefined;
  #isInherited = true;
  #hasWritten = false;
  #isOverBudget = false;

  /** @param share this node's share of the rule */
  constructor(components: Components, record: StoredRule, share: RuleSpec) {
    const { clock } = components;
    this.#components = components;
    this.#record = record;
    this.#share = share;
    this.#key = `rule/${record.spec.name}`;
    this.#written = read(record.snapshot && unshifted(record.snapshot.data));
    this.#latest = this.#written;
    this.#quiet = new SingleTimer(clock, () => this.#saveWithinBudget());
    this.#turn = new SingleTimer(clock, () => this.#onChange());
    this.#duration = new SingleTimer(clock, () => this.#compare());
    this.#renewal = new SingleTimer(clock, () => this.#renew());
  }

  /** Its times are only valid after `update`. */
  get latest(): RuleSnapshot {
    return this.#latest;
  }

  /** The initial state of a rule that starts now. Only the first start inherits from the previous peer. */
  takePast(): Past {
    const { handOver, snapshots } = this.#components.devices;
    const { snapshot: stored } = this.#record;
    const left = this.#isInherited ? this.#inherited() : undefined;
    const onCard = stored && snapshots.open(stored);
    this.#isInherited = false;
    this.#written = read(onCard);
    this.#unkeep ??= snapshots.keep(this.#key, () => this.#forStore());
    const { kind, name } = this.#share;
    const devices = [...outputsOf(this.#share), ...(kind === "sequence" ? [name] : [])];
    const carriesOn = left !== undefined && devices.some((each) => handOver.wasKept(each));
    return new Past(this.#components, { snapshot: left ?? onCard ?? unshifted(undefined), carriesOn });
  }

  /** Gives a rule that has not started yet its averages back. Call it after `takePast`. */
  restoreAverages(formulas: readonly Formulas[]): void {
    const { clock, now } = this.#components;
    const ageMs = Math.max(0, now() - (this.#record.snapshot?.at.wallMs ?? 0));
    for (const each of formulas) each.restoreWindows(this.#written.averages ?? {}, clock.monotonic() - ageMs);
  }

  update(snapshot: RuleSnapshot): void {
    this.#latest = snapshot;
    this.#components.devices.snapshots.changed(this.#key);
    this.#compare();
  }

  /** Handles an update now instead of in the next turn of the event loop. The budget still applies. */
  applyPending(): void {
    if (!this.#turn.isSet) return;
    this.#turn.cancel();
    this.#onChange();
  }

  /** Saves the latest snapshot regardless of the budget, and leaves no timer. */
  flush(): void {
    for (const timer of [this.#quiet, this.#turn, this.#duration, this.#renewal]) timer.cancel();
    this.#isOverBudget = false;
    this.#components.devices.snapshots.retake(this.#key);
    const wanted = this.#wanted();
    if (!this.#isWritten(wanted) || this.#averages() !== undefined) this.#write(wanted);
  }

  /** A rule that does not run misses changes, so it starts afresh. Its outputs still have to go off then. */
  forget(): void {
    this.#isInherited = false;
    this.#unkeep?.();
    this.#unkeep = undefined;
    this.update({ pendingOff: this.#latest.pendingOff });
    this.flush();
  }

  /** @returns undefined unless the previous peer ran this revision of the rule */
  #inherited(): Snapshot | undefined {
    const left = this.#components.devices.snapshots.inherited(this.#key);
    const memo = memoSchema.safeParse(left?.data).data;
    return left && memo?.revision === this.#record.revision ? { ...left, data: memo.snapshot } : undefined;
  }

  #forStore(): z.infer<typeof memoSchema> | undefined {
    const isEmpty = Object.values(this.#latest).every((value) => value === undefined);
    return isEmpty ? undefined : { revision: this.#record.revision, snapshot: this.#latest };
  }

  #compare(): void {
    const nowMs = this.#components.clock.monotonic();
    const nextMs = nextDurationMs(this.#latest, nowMs);
    if (nextMs < Infinity) this.#duration.set(Math.ceil(nextMs - nowMs));
    this.#planRenewal();
    const text = JSON.stringify(this.#wanted());
    if (text !== this.#wantedText) this.#turn.ensure(0);
    this.#wantedText = text;
  }

  #wanted(): RuleSnapshot {
    const { clock, devices } = this.#components;
    const { alert, block, keep = [] } = this.#share;
    const { parts } = this.#latest;
    // Alarms and blocks have their own records of having held, which no budget of writes may drop.
    const hasOwnRecord = (alert ?? block) !== undefined && keep.length === 0;
    const latest = {
      ...this.#latest,
      parts: hasOwnRecord ? parts?.map(({ duration }) => ({ duration })) : parts,
    };
    const wanted = withTimers(latest, clock.monotonic());
    // Motion comes too often, and the next one switches the light on again anyway.
    const followsMotion = inputsOf(this.#share).some((input) => devices.get(input)?.class === "motion");
    return followsMotion ? withoutTimers(wanted) : wanted;
  }

  get #startsHazardousOutput(): boolean {
    const started = settingsOf(this.#share).flatMap(({ device, value }) => (isOff(value) ? [] : device));
    return this.#components.devices.handOver.classOf(started) === "hazardous";
  }

  #keepsOff(outputs: readonly string[] = []): boolean {
    return this.#share.keep?.some(({ device, value }) => isOff(value) && outputs.includes(device)) === true;
  }

  #isWritten(snapshot: RuleSnapshot): boolean {
    // The end of a watering is saved, or the next power cut would seem to have interrupted it.
    const hasEnded = snapshot.progress === undefined && this.#written.progress !== undefined;
    if (hasEnded && this.#startsHazardousOutput) return false;
    // So is the end of a delay that keeps something off, which a boot without the time would run again in full.
    if (snapshot.offDelay === undefined && this.#keepsOff(this.#written.offDelay?.outputs)) return false;
    return textOf(snapshot) === textOf(withTimers(this.#written, this.#components.clock.monotonic()));
  }

  #onChange(): void {
    const wanted = this.#wanted();
    const { pendingOff: written = [] } = this.#written;
    const { pendingOff = [] } = wanted;
    // A stairwell light would otherwise write twice for each firing.
    const hasOnlyFewerOff =
      pendingOff.length < written.length &&
      pendingOff.every((each) => written.includes(each)) &&
      this.#isWritten({ ...wanted, pendingOff: written });
    if (this.#isOverBudget || hasOnlyFewerOff) this.#quiet.set(QUIET_MS);
    else this.#saveWithinBudget();
  }

  #saveWithinBudget(): void {
    this.#quiet.cancel();
    this.#isOverBudget = false;
    const wanted = this.#wanted();
    if (this.#isWritten(wanted)) return;
    const affordable = this.#take("timers") ? wanted : withoutTimers(wanted);
    if (this.#isWritten(affordable)) return;
    this.#isOverBudget = !this.#take("all");
    this.#hasWritten = true;
    if (this.#isOverBudget) this.#quiet.set(QUIET_MS);
    const { actions = [] } = this.#share;
    const snapshot = this.#isOverBudget ? worstCaseOf(this.#components.devices, actions) : affordable;
    if (this.#isWritten(snapshot)) return;
    this.#write(snapshot);
    this.#renewal.cancel();
    this.#planRenewal();
  }

  #planRenewal(): void {
    const everyMs = this.#renewalMs();
    if (everyMs === undefined) this.#renewal.cancel();
    else this.#renewal.ensure(everyMs);
  }

  #renewalMs(): number | undefined {
    const { running } = this.#components;
    const { offDelay, progress } = this.#wanted();
    const isUnderWay = (progress?.effects ?? offDelay?.due) !== undefined;
    if (isUnderWay && this.#startsHazardousOutput) return RENEW_HAZARDOUS_MS;
    const hasLongAverage = running()
      ?.formulas?.()
      .some((each) => each.longestWindowMs >= LONG_AVERAGE_MS);
    return hasLongAverage === true ? RENEW_AVERAGES_MS : undefined;
  }

  #renew(): void {
    const { all, timers } = this.#components.budget;
    if (!this.#isOverBudget && this.#takeFrom([this.#renewals, timers, all])) this.#write(this.#wanted());
    this.#planRenewal();
  }

  /** The first write is free, because all rules of a node may start together. */
  #take(share: keyof WriteBudget): boolean {
    return !this.#hasWritten || this.#takeFrom([this.#budget[share], this.#components.budget[share]]);
  }

  #takeFrom(limiters: readonly RateLimiter[]): boolean {
    return limiters.every((each) => each.take("", this.#components.clock.monotonic()) === 0);
  }

  #averages(): RuleSnapshot["averages"] {
    const entries =
      this.#components
        .running()
        ?.formulas?.()
        .flatMap((each) => each.saveWindows()) ?? [];
    return entries.length > 0 ? Object.fromEntries(entries) : undefined;
  }

  #write(snapshot: RuleSnapshot): void {
    const { devices, save } = this.#components;
    const text = JSON.stringify({ ...snapshot, averages: this.#averages() });
    this.#written = snapshot;
    this.#record.snapshot = text === "{}" ? undefined : devices.snapshots.stamp(JSON.parse(text));
    save(true);
  }
}

function read(snapshot: Snapshot | undefined): RuleSnapshot {
  return (snapshot && readSnapshot(snapshot, ruleSnapshotSchema)) ?? {};
}

/** Data whose times say nothing, so that none of its work resumes. */
function unshifted(data: unknown): Snapshot {
  return {
    data,
    shiftMs: () => 0,
    outage: () => ({ cause: "power-cut", lengthMs: Infinity, wasStopped: false }),
    observe: () => () => {},
  };
}

function textOf(snapshot: RuleSnapshot): string {
  return canonicalJson(JSON.parse(JSON.stringify(snapshot)));
}
