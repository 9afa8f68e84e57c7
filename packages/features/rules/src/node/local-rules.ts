import type { Collection } from "@pi-controller/document";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import type { WriteOptions } from "@pi-controller/feature/state";
import { type CallContext, demand } from "@pi-controller/procedures";
import {
  Reconciler,
  SerialQueue,
  type Service,
  SharedWrite,
  SingleTimer,
  Subscriptions,
} from "@pi-controller/runtime";
import { type Admitted, GroupCommit } from "@pi-controller/runtime/group-commit";
import { MeshError } from "@pi-controller/schema";
import { blockedOutputsOf } from "../change.ts";
import { type Explanation, inputsOf, outputsOf, type Rule, type RuleSpec } from "../contract/index.ts";
import { findCycle } from "../cycles.ts";
import { thermostatRules } from "../engine/thermostat.ts";
import { TimeTriggers } from "../engine/time-triggers.ts";
import type { Proposal, Replacement, Saved, Submission } from "../messages.ts";
import { followWithdrawals } from "../migrations/withdrawal-follower.ts";
import type { RulesComponents } from "../ports.ts";
import { OwnRuleProblems } from "../problems/own-rules.ts";
import { type PublishedRule, rulesCollection } from "../published.ts";
import { demandEffects } from "../rights.ts";
import { leadOf } from "../shares.ts";
import { admitRule, amendedFields, newStamp, specsInMesh } from "./admit-rule.ts";
import { RuleAlarms } from "./alarms.ts";
import { AnnouncedRestarts } from "./announced-restarts.ts";
import { appliedIn, markOutdated, thermostatsFirst } from "./comparisons.ts";
import { LocalRule, sequenceCode } from "./local-rule.ts";
import type { LostRules } from "./lost-rules.ts";
import { publishRule, type RuleFile, type StoredRule } from "./rule-file.ts";
import { nodeBudget } from "./snapshot-keeper.ts";
import type { Submitter } from "./verify-submission.ts";

export { repairRules } from "./repair.ts";
export { rulesFormat } from "./rule-file.ts";

/** The outcomes of rules and the times at which they fired are saved rarely, to spare the SD card. */
const SAVE_FIRINGS_AFTER_MS = 6 * 3_600_000;
/** Time to replace a device or to apply a whole file, before the rules that it breaks are reported. */
const REPORT_FAULTS_AFTER_MS = 30_000;

const DURABLY: WriteOptions = { mustReachDisk: true };

type Caller = Pick<CallContext, "beginChange"> & Submitter;

export interface LocalRulesComponents extends RulesComponents {
  readonly lostRules: Pick<LostRules, "markFound">;
  /** Set if the card has turned out to be old. */
  readonly newerCopy: () => NewerCopy | undefined;
  /** Applies what the mesh has decided while this node was off. Never rejects. */
  readonly catchUp: () => Promise<void>;
  /** Called once the stored rules have made their demands. */
  readonly onRunning: (wereOutputsKept?: boolean) => void;
  /** Set once the peer has begun to stop. */
  readonly stopping: () => { readonly comesBack: boolean } | undefined;
}

/** The rules that this node runs. Every change is on the disk before it takes effect. */
export class LocalRules implements Service {
  readonly name = "rules";
  readonly problems: OwnRuleProblems;
  readonly #components: LocalRulesComponents;
  readonly #file: RuleFile;
  readonly #records: Collection<PublishedRule>;
  readonly #rules = new Map<string, LocalRule>();
  readonly #alarms: RuleAlarms;
  readonly #restarts: AnnouncedRestarts;
  readonly #times: TimeTriggers;
  readonly #budget = nodeBudget();
  readonly #queue = new SerialQueue();
  readonly #changes = new GroupCommit<StoredRule, LocalRule>({
    enqueue: (work) => this.#queue.run(work),
    store: (records) => this.#file.replace(this.#recordsWith(records), DURABLY),
    publish: (records) => Promise.all(records.map((record) => this.#publishOrRetry(record))),
  });
  readonly #trialWrites = new SharedWrite<StoredRule>((records) =>
    this.#file.checkWritable(this.#recordsWith(records)),
  );
  readonly #subscriptions = new Subscriptions();
  readonly #saveTimer: SingleTimer;
  readonly #faultTimer: SingleTimer;
  readonly #listing: Reconciler;
  /** The rules that nobody has saved in this run. */
  #fromCard = new WeakSet<StoredRule>();
  /** The digest of the change that each rule was stored for in this run. */
  readonly #changeDigests = new WeakMap<StoredRule, string | undefined>();
  #phase: "waiting" | "running" | "stopped" = "waiting";

  constructor(components: LocalRulesComponents, file: RuleFile) {
    this.#components = components;
    this.#file = file;
    this.#records = components.documents.own.collection(rulesCollection);
    this.#alarms = new RuleAlarms(components);
    this.problems = new OwnRuleProblems({ ...components, alarms: this.#alarms, rules: this.#rules });
    this.#restarts = new AnnouncedRestarts(components);
    this.#times = new TimeTriggers(components);
    this.#saveTimer = new SingleTimer(components.clock, () => void this.#saveProgress());
    this.#listing = new Reconciler(components, {
      pass: () =>
        this.#queue.always(async () => {
          await Promise.all(
            this.#recordsExcept(undefined).map((record) => publishRule(this.#records, record)),
          );
        }),
      failureMessage: "Could not publish this node's rules",
      logLevel: "error",
    });
    this.#faultTimer = new SingleTimer(components.clock, () => {
      for (const rule of this.#rules.values()) rule.reportFaults();
    });
  }

  async start(): Promise<void> {
    const { devices, observePlace, trust } = this.#components;
    await this.#file.load();
    const stored = this.#file.all();
    if (stored.some(({ spec }) => spec.kind === "sequence")) await sequenceCode.load();
    this.#faultTimer.set(REPORT_FAULTS_AFTER_MS);
    this.#subscriptions.add(
      this.#faultTimer,
      this.#restarts.follow(),
      observePlace(() => this.#times.check()),
      this.#records.observe(() => this.#listing.trigger()),
      // Before the rules' own observers, so that none acts on a device that has changed its meaning.
      devices.observe((changed) => {
        for (const rule of this.#inOrder())
          if (rule.devices.some((name) => changed.has(name))) rule.onDevicesChanged();
        this.#faultTimer.set(REPORT_FAULTS_AFTER_MS);
      }),
      trust.observe(() => {
        for (const rule of this.#inOrder()) rule.reconcile();
        this.#faultTimer.ensure(REPORT_FAULTS_AFTER_MS);
      }),
    );
    this.#fromCard = new WeakSet(stored);
    const copy = this.#components.newerCopy();
    if (copy !== undefined) markOutdated(stored, copy);
    this.#defineDevices(stored);
    this.#alarms.start(stored.map(({ spec }) => spec.name));
    for (const record of stored) this.#activate(record);
    if (copy !== undefined) for (const rule of this.#rules.values()) rule.distrustCard();
    // Not awaited, because the hand-over can wait for other nodes, and the peer's start must not.
    this.#runStored().catch((error: unknown) => {
      this.#components.logger.error({ error }, "Could not start the rules");
      this.#components.onRunning();
    });
    // Outputs wait for the start, and a write to the document can wait for other nodes.
    this.#listing.trigger();
    this.#subscriptions.add(followWithdrawals(this.#components, this));
  }

  async stop(): Promise<void> {
    // This is also called after a failed start, which is tried again.
    const wasRunning = this.#phase === "running";
    this.#phase = "stopped";
    this.#subscriptions.end();
    this.#listing.stop();
    await this.#queue.drained();
    for (const rule of this.#rules.values()) rule.freeze();
    if (wasRunning) this.#components.devices.handOver.freeze();
    if (this.#components.stopping()?.comesBack === true) {
      for (const rule of this.#rules.values()) rule.beforeRestart();
    }
    for (const rule of this.#rules.values()) rule.stop();
    await this.#alarms.stop();
    if (this.#saveTimer.isSet) await this.#saveProgress();
  }

  list(): Rule[] {
    return [...this.#rules.values()].map((rule) => rule.view());
  }

  find(name: string): Rule | null {
    return this.#rules.get(name)?.view() ?? null;
  }

  held(name: string): StoredRule | undefined {
    return this.#rules.get(name)?.record;
  }

  /** @throws MeshError NOT_FOUND */
  get(name: string): Rule {
    return this.#existing(name).view();
  }

  /** @throws MeshError NOT_FOUND; PERMISSION_DENIED unless the caller may see the devices that it reads */
  explain(name: string, { requester }: CallContext): Promise<Explanation> {
    const rule = this.#existing(name);
    for (const input of inputsOf(rule.record.spec)) demand(requester, this.#components.rights.seeing(input));
    return rule.explain();
  }

  /** Changes nothing. @throws MeshError ALREADY_EXISTS; as `replace` */
  async checkAdd(proposal: Proposal, call: CallContext): Promise<void> {
    const { name } = proposal;
    if (this.#rules.has(name)) throw new MeshError("ALREADY_EXISTS", `There is already a rule named ${name}`);
    await this.checkReplace(proposal, call);
  }

  /** Changes nothing. @throws MeshError as `replace` */
  async checkReplace(proposal: Proposal, { requester }: CallContext): Promise<void> {
    const unsigned = { ...proposal, signature: "", jobGrants: {} };
    await this.#trialWrites.add(await this.#admit(unsigned, { requester, isTrial: true }));
  }

  /** Changes nothing. @throws MeshError as `delete` */
  async checkDelete(name: string, call: Caller): Promise<void> {
    this.#admitDeletion(name, call);
    await this.#file.checkWritable(this.#recordsExcept(name));
  }

  /**
   * @param changeDigest set if the text comes from a change in the mesh, which an old card may be applying for the second time
   * @throws MeshError PERMISSION_DENIED, UNAUTHENTICATED, RESOURCE_EXHAUSTED, UNAVAILABLE, FAILED_PRECONDITION; as `checkRule`
   */
  replace(
    { isRenewal, replaces, ...submission }: Replacement,
    call: Caller,
    changeDigest?: string,
  ): Promise<Saved> {
    const saved = this.#changes.add(submission.name, async (unstored) => {
      call.beginChange?.();
      if (replaces !== undefined && replaces !== (this.held(submission.name)?.revision ?? null))
        throw new MeshError("FAILED_PRECONDITION", "Someone else changed the rule at the same time");
      const record = await this.#admit(submission, call, unstored);
      this.#changeDigests.set(record, changeDigest);
      this.#markRepeated([record]);
      const rule = this.#rules.get(submission.name);
      const amended = rule && amendedFields(rule, record, isRenewal);
      if (rule === undefined || amended === undefined) return this.#replacement(record);
      const { item, start } = this.#amendment(rule, amended);
      const startAsSaved = (): Promise<LocalRule> => {
        // The record stays, but a newer copy must now judge it like one that was just saved. A template's renewal confirms nothing.
        if (isRenewal !== true || changeDigest !== undefined) this.#fromCard.delete(rule.record);
        this.#changeDigests.set(rule.record, changeDigest);
        return start();
      };
      return { item, start: startAsSaved };
    });
    return saved.then(savedAs);
  }

  disable(name: string, call: Caller): Promise<Saved> {
    return this.#changes.run(async () => {
      const { suspension: _suspension, isOutdated: _isOutdated, ...record } = this.#existing(name).record;
      this.#demandControl(name, call);
      const spec = { ...record.spec, enabled: false };
      const disabled = { ...record, snapshot: undefined, spec, ...newStamp(this.#components) };
      return this.#commitAlone(this.#replacement(disabled), { mustReachDisk: false });
    });
  }

  /** Also removes a rule that is only in the document. */
  delete(name: string, call: Caller): Promise<void> {
    return this.#changes.run(() => this.#delete(name, call));
  }

  /**
   * See `OldCardPart`. Suspends the rules that the newer copy lacks, or has in another version.
   *
   * @throws MeshError UNAVAILABLE if that cannot be saved; it has taken effect nevertheless
   */
  async applyNewerCopy(copy: NewerCopy): Promise<void> {
    markOutdated(
      this.#recordsExcept(undefined).filter((record) => this.#fromCard.has(record)),
      copy,
    );
    this.#markRepeated(this.#recordsExcept(undefined));
    this.#components.devices.snapshots.distrustCard();
    for (const rule of this.#rules.values()) rule.distrustCard();
    for (const rule of this.#inOrder()) rule.reconcile();
    await this.#changes.run(() => this.#file.replace(this.#recordsExcept(undefined), DURABLY));
  }

  /** A change that was applied before the card was written back says nothing about what has stopped its rule since. */
  #markRepeated(records: readonly StoredRule[]): void {
    const copy = this.#components.newerCopy();
    if (copy === undefined) return;
    const applied = appliedIn(copy);
    markOutdated(
      records.filter((record) => applied.has(this.#changeDigests.get(record))),
      copy,
    );
  }

  async #runStored(): Promise<void> {
    const { catchUp, caughtUp, devices, onRunning, stopping } = this.#components;
    const specs = this.#recordsExcept(undefined).map(({ spec }) => spec);
    const outputs = specs.flatMap(outputsOf);
    const maySwitch = specs.some(
      (spec) => spec.enabled && outputsOf({ ...spec, block: undefined }).length > 0,
    );
    await devices.handOver.settled();
    // An output that was kept through a restart is already on, and needs its rules back at once.
    const wereKept = outputs.some((name) => devices.handOver.wasKept(name));
    if (maySwitch && !wereKept && !devices.handOver.hasWiredOutputs()) await caughtUp;
    if (outputs.length > 0 && !wereKept) await catchUp();
    // A time that fired now would count as done without reaching a pin. Outputs go on waiting, and so stay as they are.
    if (this.#phase !== "waiting" || stopping() !== undefined) return;
    this.#phase = "running";
    for (const rule of this.#inOrder()) rule.start();
    this.#times.check();
    onRunning(wereKept);
  }

  #admitDeletion(name: string, call: Caller): void {
    this.#demandControl(name, call);
    const leaving = blockedOutputsOf(this.held(name)?.spec).find((each) =>
      this.#components.isLeaving?.(each),
    );
    if (leaving !== undefined)
      throw new MeshError("FAILED_PRECONDITION", `${name} keeps blocking ${leaving} until that is deleted`);
  }

  async #delete(name: string, call: Caller): Promise<void> {
    this.#admitDeletion(name, call);
    const rule = this.#rules.get(name);
    // The document goes first: if the file still has the rule after a crash, the next start publishes it again.
    await this.#records.delete(name);
    if (rule === undefined) return;
    await this.#file.replace(this.#recordsExcept(name), DURABLY).catch(async (error: unknown) => {
      await this.#publishOrRetry(rule.record);
      throw error;
    });
    this.#rules.delete(name);
    rule.stop();
    this.#alarms.withdraw(name, "The rule was deleted, or moved to another node.");
    this.#defineDevices(this.#recordsExcept(name));
    this.#components.devices.blocks.set(name, undefined);
    await this.#components.devices.blocks.saved();
  }

  /** @param unstored the earlier rules of its group, which count in all checks */
  #admit(submission: Submission, call: Caller, unstored: readonly StoredRule[] = []): Promise<StoredRule> {
    return admitRule(this.#components, submission, { ...call, own: this.#recordsWith(unstored) });
  }

  #demandControl(name: string, { requester }: Caller): void {
    const record = this.#rules.get(name)?.record;
    demandEffects(this.#components, requester, { before: record?.spec, signature: record?.signature });
  }

  /** Changes a rule's record without restarting the rule. */
  #amendment(rule: LocalRule, fields: Partial<StoredRule>): Admitted<StoredRule, LocalRule> {
    const { record } = rule;
    const change = { ...newStamp(this.#components), ...fields };
    const start = async (): Promise<LocalRule> => {
      Object.assign(record, change);
      // A newer copy may have arrived during the write.
      this.#markRepeated([record]);
      rule.onRenewed();
      if (fields.spec !== undefined) this.#defineDevices(this.#recordsExcept(undefined));
      return rule;
    };
    return { item: { ...record, ...change }, start };
  }

  #replacement(record: StoredRule): Admitted<StoredRule, LocalRule> {
    return { item: record, start: () => this.#switchTo(record) };
  }

  async #commitAlone({ item, start }: Admitted<StoredRule, LocalRule>, options = DURABLY): Promise<Saved> {
    await this.#file.replace(this.#recordsWith([item]), options);
    const rule = await start();
    await this.#publishOrRetry(item);
    return savedAs(rule);
  }

  /** Runs a rule that has been stored, instead of its earlier version. */
  async #switchTo(record: StoredRule): Promise<LocalRule> {
    const { name } = record.spec;
    // A newer copy may have arrived during the write.
    this.#markRepeated([record]);
    // Before the old version stops, because the change of devices would start it again.
    this.#defineDevices(this.#recordsWith([record]));
    const earlier = this.#rules.get(name);
    const known = earlier?.record.leftOff;
    earlier?.stop();
    // Saving a rule dismisses its notice, unless that very save has interrupted it.
    if (earlier?.record.leftOff !== known) record.leftOff = earlier?.record.leftOff;
    if (earlier?.record.outcomes !== undefined) {
      record.outcomes = earlier.record.outcomes;
      this.#saveTimer.ensure(SAVE_FIRINGS_AFTER_MS);
    }
    const rule = this.#activate(record);
    await this.#components.devices.blocks.saved();
    return rule;
  }

  #defineDevices(records: readonly StoredRule[]): void {
    const { devices, nodes } = this.#components;
    const specs = records.map(({ spec }) => spec);
    devices.defineThermostats(thermostatRules(specs));
    devices.defineSequences(specs.filter((spec) => spec.kind && leadOf(spec, nodes.self) === nodes.self));
  }

  #activate(record: StoredRule): LocalRule {
    const rule = new LocalRule(
      {
        ...this.#components,
        alarms: this.#alarms,
        budget: this.#budget,
        restarts: this.#restarts,
        times: this.#times,
        allSpecs: () => this.#allSpecs(),
        findCycle: () => findCycle(record.spec, this.#allSpecs()),
        save: (isUrgent) =>
          isUrgent ? this.#saveTimer.set(0) : this.#saveTimer.ensure(SAVE_FIRINGS_AFTER_MS),
      },
      record,
    );
    this.#rules.set(record.spec.name, rule);
    this.#components.lostRules.markFound(record.spec.name);
    rule.declareBlock();
    if (this.#phase === "running") rule.startSaved();
    return rule;
  }

  async #publishOrRetry(record: StoredRule): Promise<void> {
    await publishRule(this.#records, record).catch((error: unknown) => {
      this.#components.logger.error(
        { error, rule: record.spec.name },
        "A rule is running, but will not be listed until it can be published",
      );
      this.#listing.retryLater();
    });
  }

  async #saveProgress(): Promise<void> {
    for (const rule of this.#rules.values()) rule.beforeSave();
    this.#saveTimer.cancel();
    this.#listing.trigger();
    await this.#changes
      .run(() => this.#file.replace(this.#recordsExcept(undefined)))
      .catch((error: unknown) =>
        this.#components.logger.warn({ error }, "Could not save when rules last fired"),
      );
  }

  #allSpecs(): RuleSpec[] {
    return specsInMesh(this.#components, this.#recordsExcept(undefined));
  }

  #inOrder(): LocalRule[] {
    return [...this.#rules.values()].sort((one, other) => thermostatsFirst(one.record, other.record));
  }

  #recordsExcept(name: string | undefined): StoredRule[] {
    return [...this.#rules.values()].map(({ record }) => record).filter(({ spec }) => spec.name !== name);
  }

  /** This node's rules as they will be once these are stored. */
  #recordsWith(records: readonly StoredRule[]): StoredRule[] {
    const names = new Set(records.map(({ spec }) => spec.name));
    return [...this.#recordsExcept(undefined).filter(({ spec }) => !names.has(spec.name)), ...records];
  }

  #existing(name: string): LocalRule {
    const rule = this.#rules.get(name);
    if (rule === undefined) throw new MeshError("NOT_FOUND", `The node has no rule named ${name}`);
    return rule;
  }
}

function savedAs(rule: LocalRule): Saved {
  return { rule: rule.view(), revision: rule.record.revision };
}
