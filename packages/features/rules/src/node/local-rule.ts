import type { Demand, Onset } from "@pi-controller/device-model";
import { FIRST_VALUE_WITHIN_MS } from "@pi-controller/device-model/input";
import { LazyModule } from "@pi-controller/device-model/lazy-module";
import { deviceProblems, movedOutput } from "../check-rule.ts";
import {
  conditionOf,
  devicesOf,
  type Explanation,
  isOff,
  type OutcomeType,
  outputsOf,
  partsOf,
  type Rule,
  type RuleSpec,
  rightsToRun,
  timeZoneOfRule,
  watchedBy,
} from "../contract/index.ts";
import { uncheckedBlock } from "../engine/blocker.ts";
import { OLD_CARD } from "../engine/interruption.ts";
import { type Paused, pausedIn } from "../engine/pauses.ts";
import type { EngineComponents, RuleComponents, RunningRule } from "../engine/running-rule.ts";
import { StandingRule } from "../engine/standing-rule.ts";
import { SUSPENDED, Thermostat } from "../engine/thermostat.ts";
import { TriggeredRule } from "../engine/triggered-rule.ts";
import { explain } from "../explain.ts";
import { fallbackOf, outputIn } from "../fallback.ts";
import { currentSpec, type PlacedSpec, type RuleStatus, viewOf } from "../published.ts";
import { shareOf } from "../shares.ts";
import type { RuleAlarms } from "./alarms.ts";
import type { AnnouncedRestarts } from "./announced-restarts.ts";
import { LeftOffNotice } from "./left-off.ts";
import { changedDevice, meaningsOf } from "./meanings.ts";
import { missingTarget } from "./missing-target.ts";
import { addOutcome, viewOfOutcomes } from "./outcomes.ts";
import type { StoredRule } from "./rule-file.ts";
import { SnapshotKeeper, type WriteBudget } from "./snapshot-keeper.ts";

/** Has to be loaded before a sequence is activated. */
export const sequenceCode = new LazyModule(() => import("../engine/sequence-rule.ts"));

interface LocalRuleComponents extends EngineComponents {
  readonly alarms: RuleAlarms;
  readonly restarts: Pick<AnnouncedRestarts, "graceMs">;
  readonly budget: WriteBudget;
  /** Asks for the record to be written: at once, or within hours. */
  readonly save: (isUrgent: boolean) => void;
}

/** Why an enabled rule does not run. */
interface Suspension {
  readonly problem: string;
  /** The device of a trigger whose meaning has changed, so that it counts as lost. */
  readonly changedInput: string | undefined;
}

/** One stored rule. It runs while it is enabled, not suspended, within its author's rights, and its devices are what they were. */
export class LocalRule {
  readonly record: StoredRule;
  readonly devices: readonly string[];
  readonly #components: LocalRuleComponents;
  /** The part of the rule that this node runs. */
  readonly #share: RuleSpec;
  readonly #snapshots: SnapshotKeeper;
  readonly #leftOff: LeftOffNotice;
  #running: RunningRule | undefined;
  /** When it last began to run, by the monotonic clock. */
  #startedMs = 0;
  #suspension: Suspension | undefined;
  #refusal: string | undefined;
  #firstOnset: Onset = "resumed";
  /** It does not run before `start`. */
  #isWaiting = true;
  /** The peer is stopping, and the next one carries on from the snapshot. */
  #isFrozen = false;
  #hasUnrecordedProgress = false;

  constructor(components: LocalRuleComponents, record: StoredRule) {
    this.#components = components;
    this.record = record;
    this.#share = shareOf(record.spec, components.nodes.self);
    this.devices = devicesOf(this.#share);
    this.#snapshots = new SnapshotKeeper(
      { ...components, running: () => this.#running },
      record,
      this.#share,
    );
    this.#leftOff = new LeftOffNotice(components, record);
  }

  get currentSpec(): PlacedSpec {
    return currentSpec(this.record, this.#components.timeZone());
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Whether an input that has no value may still get its first one. */
  get isStarting(): boolean {
    const runningMs = this.#components.clock.monotonic() - this.#startedMs;
    return this.#isWaiting || (this.isRunning && runningMs <= FIRST_VALUE_WITHIN_MS);
  }

  get lostInput(): string | undefined {
    return this.#running?.lostInput();
  }

  /** Puts its block in force until it can check its condition. Call it before `start`. */
  declareBlock(): void {
    this.#blockUnchecked("starting", "which is starting");
  }

  /** Lets it run. It carries on from the previous peer if one of its outputs does. */
  start(): void {
    this.#isWaiting = false;
    this.#leftOff.start();
    if (!this.record.spec.enabled) this.#showUnavailable("It is disabled");
    this.reconcile();
  }

  /** Saves its exact snapshot for the next peer, and ignores what its own stop does to that. */
  freeze(): void {
    this.#recordProgress();
    this.#isFrozen = true;
    if (this.#running !== undefined) this.#snapshots.flush();
  }

  /** Brings the record's snapshot up to date, so that a firing is not saved without the outputs that it has to switch off. */
  beforeSave(): void {
    this.#flushProgress();
    this.#snapshots.applyPending();
  }

  /** Its snapshot came from an old copy of the card. A running rule learns that from its `Past`. */
  distrustCard(): void {
    if (this.#running === undefined) this.#dropSnapshot(OLD_CARD);
  }

  /** See `RunningRule.beforeRestart`. */
  beforeRestart(): void {
    this.#running?.beforeRestart?.();
  }

  /** Like `start`, for a rule that a user has just saved. */
  startSaved(): void {
    this.#firstOnset = "late";
    this.start();
    this.#firstOnset = "resumed";
  }

  /** Starts or stops it. Called when rights change, so that firing never has to look them up. */
  reconcile(): void {
    const obsolete = this.#components.alarms.adopt(this.#share);
    if (obsolete !== undefined) this.#withdrawAlarm(obsolete);
    this.#refusal = this.#findRefusal();
    this.onDevicesChanged();
  }

  /** Called after the record has got new signatures. */
  onRenewed(): void {
    this.#running?.clearFailure?.();
    this.#recordProgress();
    this.reconcile();
  }

  /** Starts or stops it, with the rights that its author last had. */
  onDevicesChanged(): void {
    if (!this.record.spec.enabled || this.#isWaiting) return;
    const suspension = this.#findSuspension();
    if (suspension ? suspension.problem === this.#suspension?.problem : this.#running !== undefined) return;
    // A new text alone, as after a rename, must not begin the fallback again.
    if (suspension === undefined || this.#suspension === undefined) this.#halt();
    this.#suspension = suspension;
    const isSuspended = suspension === undefined ? undefined : true;
    if (isSuspended !== this.record.isSuspended) this.#components.save(true);
    this.record.isSuspended = isSuspended;
    if (suspension !== undefined) {
      this.#blockUnchecked("unknown", "which is suspended");
      this.#demand(suspension);
      this.#showUnavailable(suspension.problem);
      this.#dropSnapshot("It was suspended before the last action");
      this.#withdrawAlarm("The rule was suspended.");
      return;
    }
    this.#startedMs = this.#components.clock.monotonic();
    this.#running = this.#create();
    const past = this.#snapshots.takePast();
    this.#snapshots.restoreAverages(this.#running.formulas?.() ?? []);
    this.#running.start(past);
    this.#recordProgress();
  }

  /** Withdraws its demands. A thermostat's output then goes off, unless another takes over in the same turn of the event loop. */
  stop(): void {
    this.#halt();
    this.#dropSnapshot("It was changed or stopped before the last action");
    this.#leftOff.stop();
  }

  #halt(): void {
    this.#running?.stop();
    this.#flushProgress();
    this.#running = undefined;
    if (this.#suspension !== undefined) this.#demand(undefined);
    this.#suspension = undefined;
  }

  /**
   * Reports a missing or changed device, or a missing right. Failed devices, nodes that are down and emergency stops have
   * their own alerts.
   */
  reportFaults(): void {
    const { spec, suspension } = this.record;
    if (spec.enabled && suspension === undefined)
      this.#noteFault("definition", this.#suspension?.problem ?? this.#mismatch());
  }

  view(): Rule {
    const { alarms, nodes } = this.#components;
    const { lastFiredAtMs, spec } = this.record;
    const lastFiredAt = lastFiredAtMs === undefined ? null : new Date(lastFiredAtMs).toISOString();
    const { problem, ...status } = this.status();
    return viewOf(
      { ...this.record, node: nodes.self, alarm: alarms.get(spec.name, "alarm") },
      this.#components.timeZone(),
      { ...status, problem: problem?.slice(0, 1_000) ?? null, lastFiredAt },
    );
  }

  async explain(): Promise<Explanation> {
    const { outcomes = [] } = this.record;
    return {
      ...(await explain(this.#components, this.currentSpec, this.#running?.condition)),
      outcomes: viewOfOutcomes(outcomes),
    };
  }

  /** See `RunningRule.delay`. */
  get delay(): string | undefined {
    return this.#running?.delay?.();
  }

  status(): Omit<RuleStatus, "lastFiredAt"> {
    if (!this.record.spec.enabled)
      return { status: "disabled", problem: this.#leftOff.text ?? null, activity: null };
    if (this.#isWaiting)
      return { status: "active", problem: null, activity: "Waiting for its node to start" };
    if (this.#running === undefined)
      return { status: "suspended", problem: this.#suspension?.problem ?? null, activity: null };
    const problem = this.#mismatch() ?? this.#leftOff.text ?? this.#running.problem();
    return {
      status: problem === undefined ? "active" : "failing",
      problem: problem ?? null,
      activity: this.delay ?? this.#running.activity() ?? null,
    };
  }

  #findSuspension(): Suspension | undefined {
    const { suspension } = this.record;
    const spec = this.#share;
    const changed = this.#changedDevice();
    const advice = "Check the rule's values, and save or enable it";
    const problem = suspension ?? this.#refusal ?? (changed && `${changed.problem}. ${advice}`);
    if (problem === undefined) return undefined;
    const isInputChanged = this.#refusal === undefined && watchedBy(spec).includes(changed?.name ?? "");
    return { problem, changedInput: isInputChanged ? changed?.name : undefined };
  }

  #demandWhileSuspended(output: string, { changedInput }: Suspension): Demand | undefined {
    const spec = this.#share;
    const info = outputIn(this.#components.devices, output);
    if (spec.thermostat !== undefined) return SUSPENDED;
    if (this.record.isOutdated === true) return { type: "suspended" };
    const value = fallbackOf(spec, output, info);
    if (value === "keep") return undefined;
    // A rule that only keeps outputs off may be what protects them.
    const isGuard = value === "off" && spec.keep?.every((entry) => isOff(entry.value)) === true;
    if (isGuard && this.#refusal === undefined) return { type: "standing", value };
    // The loop guard has set the outputs as `onStale` says.
    if (this.record.suspension !== undefined) return undefined;
    if (changedInput === undefined) return { type: "suspended" };
    return { type: "fallback", value, problem: "a device was changed" };
  }

  #changedDevice(): ReturnType<typeof changedDevice> {
    const { devices, save } = this.#components;
    const { meanings = {} } = this.record;
    const spec = this.#share;
    const current = meaningsOf(devices, spec);
    if (Object.keys(current).some((name) => !Object.hasOwn(meanings, name))) {
      this.record.meanings = { ...current, ...meanings };
      save(true);
    }
    // A target that the sensor can no longer reach would keep a heater on for ever.
    const unreachable = [...deviceProblems(this.#components, spec)].find(
      ({ field }) => field === "thermostat.target" || field === "thermostat.hysteresis",
    );
    const outOfRange = unreachable && { name: watchedBy(spec)[0] ?? "", problem: unreachable.message };
    return changedDevice(meanings, current, this.#components.devices) ?? outOfRange;
  }

  #blockUnchecked(state: "starting" | "unknown", why: string): void {
    const { name, displayName = name } = this.record.spec;
    this.#components.devices.blocks.set(
      name,
      uncheckedBlock(this.#share, {
        state,
        text: `rule ${displayName}, ${why}`,
        wasBlocking: this.record.isBlocking === true,
      }),
    );
  }

  #showUnavailable(why: string): void {
    const { kind, name } = this.record.spec;
    if (kind === "sequence")
      this.#components.devices.reportSequence(name, sequenceCode.loaded.unavailableSequence(why));
  }

  #noteBlocking(isBlocking: boolean): void {
    const { spec } = this.record;
    this.record.isBlocking = isBlocking;
    // Only these depend on the past, and they also keep the block from changing often.
    const hasMemory = partsOf(conditionOf(spec)).some(
      ({ condition }) => (condition.forSeconds ?? condition.hysteresis ?? 0) !== 0,
    );
    this.#components.save(hasMemory || spec.offDelaySeconds !== undefined);
  }

  #demand(suspension: Suspension | undefined): void {
    const spec = this.#share;
    for (const output of outputsOf({ ...spec, block: undefined }))
      this.#components.devices.demand(
        output,
        spec.name,
        suspension && this.#demandWhileSuspended(output, suspension),
      );
  }

  #mismatch(): string | undefined {
    const [first] = deviceProblems(this.#components, this.#share);
    if (first !== undefined) return `Edit the rule: ${first.message}`;
    const moved = movedOutput(this.#components, this.#share, this.#components.nodes.self);
    return moved === undefined
      ? missingTarget(this.#components, this.#share)
      : `Save the rule again: ${moved}`;
  }

  /** Emits one event when a fault begins. @param reason undefined if that part of the rule works */
  #noteFault(part: string, reason: string | undefined): void {
    const { events, nodes, save } = this.#components;
    const { reportedFaults = [] } = this.record;
    if (reportedFaults.includes(part) === (reason !== undefined)) return;
    this.record.reportedFaults =
      reason === undefined ? reportedFaults.filter((each) => each !== part) : [...reportedFaults, part];
    save(true);
    if (reason === undefined) return;
    events.emit("rules.rule.failed", {
      node: nodes.self,
      data: this.#faultData(reason),
    });
  }

  #findRefusal(): string | undefined {
    const { evidence, rights } = this.#components;
    const { author, signature, spec } = this.record;
    const advice = "Enable the rule, or use pictl security signatures renew, to run it with your own rights";
    const { isUserStolen, signer } = evidence.recallIntent(signature);
    const fate = isUserStolen === true ? "has had their access stolen" : "has been disabled or deleted";
    if (signer === undefined) return `Its author, ${author}, ${fate}. ${advice}`;
    const [refusal] = rightsToRun(spec, rights).flatMap((access) => signer.refusal(access) ?? []);
    return refusal === undefined ? undefined : `${refusal}. ${advice}`;
  }

  #authorMaySee(device: string): boolean {
    const { evidence, rights } = this.#components;
    const { signer } = evidence.recallIntent(this.record.signature);
    return signer !== undefined && signer.refusal(rights.seeing(device)) === undefined;
  }

  #create(): RunningRule {
    const { now, save } = this.#components;
    const { record } = this;
    const onFired = (mustRecord = false): void => {
      record.lastFiredAtMs = Math.floor(now());
      save(mustRecord);
    };
    const { thermostat } = record.spec;
    if (thermostat !== undefined)
      return new Thermostat({ ...this.#components, onFired }, record.spec, thermostat);
    const components: RuleComponents = {
      ...this.#components,
      timeZone: () => timeZoneOfRule(this.currentSpec) ?? this.#components.timeZone(),
      firstOnset: this.#firstOnset,
      restartGraceMs: (device) => this.#components.restarts.graceMs(this.#share, device),
      authorMaySee: (device) => this.#authorMaySee(device),
      onProgress: () => this.#noteProgress(),
      onFired,
      onOutcome: (type, reason) => this.#noteOutcome(type, reason),
      onRunaway: (reason) => this.#suspend(reason),
    };
    if (record.spec.while !== undefined) {
      const label = () => record.spec.displayName ?? record.spec.name;
      return new StandingRule(
        {
          ...components,
          alarms: this.#components.alarms,
          label,
          wasBlocking: record.isBlocking === true,
          onBlocking: (isBlocking) => this.#noteBlocking(isBlocking),
        },
        this.#share,
      );
    }
    const Runner = record.spec.kind === "sequence" ? sequenceCode.loaded.SequenceRule : TriggeredRule;
    return new Runner(
      {
        ...components,
        onVerdict: (action, refusal) => this.#noteFault(action, refusal),
        onLeftOff: (paused, cause) => this.#reportLeftOff(paused, cause),
        onDropped: (cause) => this.#reportInterruption(cause),
        onSkipped: (atMs) => {
          record.lastSkippedAtMs = Math.floor(atMs);
          save(true);
        },
      },
      record,
      this.#share,
    );
  }

  /** A firing makes progress several times, and recording each step would delay its outputs. */
  #noteProgress(): void {
    if (this.#hasUnrecordedProgress || this.#running === undefined) return;
    this.#hasUnrecordedProgress = true;
    this.#components.devices.handOver.afterWrites(() => this.#flushProgress());
  }

  #flushProgress(): void {
    if (this.#hasUnrecordedProgress) this.#recordProgress();
  }

  #recordProgress(): void {
    this.#hasUnrecordedProgress = false;
    const snapshot = this.#isFrozen ? undefined : this.#running?.snapshot?.();
    if (snapshot !== undefined) this.#snapshots.update(snapshot);
  }

  #withdrawAlarm(reason: string): void {
    if (this.#components.alarms.withdraw(this.record.spec.name, reason))
      this.#noteOutcome("alarm-ended", reason);
  }

  /** The data of an event about a fault. */
  #faultData(reason: string): { name: string; displayName?: string; reason: string } {
    const { displayName, name } = this.record.spec;
    return { name, ...(displayName !== undefined && { displayName }), reason: reason.slice(0, 300) };
  }

  #noteOutcome(type: OutcomeType, reason: string | undefined): void {
    this.record.outcomes ??= [];
    addOutcome(this.record.outcomes, Math.floor(this.#components.now()), type, reason);
    this.#components.save(false);
  }

  /** A rule that does not run misses changes, so it starts afresh. Its outputs still have to go off then. */
  #dropSnapshot(cause: string): void {
    if (this.#isFrozen) return;
    const { progress } = this.#snapshots.latest;
    this.#reportLeftOff(pausedIn(this.#components.devices, this.#share.actions ?? [], progress), cause);
    this.#snapshots.forget();
  }

  #reportLeftOff(paused: readonly Paused[], cause: string): void {
    if (paused.length === 0 || this.#isFrozen) return;
    const before = this.#leftOff.text;
    this.#leftOff.add(paused, cause);
    const reason = this.#leftOff.text ?? cause;
    if (reason === before) return;
    this.#noteOutcome("interrupted", reason);
    this.#reportInterruption(reason);
  }

  #reportInterruption(reason: string): void {
    const { events, nodes } = this.#components;
    events.emit("rules.rule.interrupted", { node: nodes.self, data: this.#faultData(reason) });
  }

  #suspend(reason: string): void {
    const { events, logger, nodes } = this.#components;
    const { name } = this.record.spec;
    this.record.suspension = `Suspended because ${reason}. Enable it to resume`;
    this.#noteOutcome("failed", `Suspended because ${reason}`);
    this.onDevicesChanged();
    logger.warn({ rule: name, reason }, "Suspended a rule");
    events.emit("rules.rule.suspended", { node: nodes.self, data: this.#faultData(reason) });
  }
}
