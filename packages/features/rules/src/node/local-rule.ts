import { deviceProblems } from "../check-rule.ts";
import type { Rule } from "../contract/index.ts";
import type { EngineComponents, RunningRule } from "../engine/running-rule.ts";
import { SUSPENDED, Thermostat } from "../engine/thermostat.ts";
import { TriggeredRule } from "../engine/triggered-rule.ts";
import { type RuleStatus, viewOf } from "../published.ts";
import { rightsOf } from "../rights.ts";
import type { StoredRule } from "./rule-file.ts";

interface LocalRuleComponents extends EngineComponents {
  /** Asks for the record to be written: at once, or within hours. */
  readonly save: (isUrgent: boolean) => void;
}

/** One stored rule. It runs while it is enabled, not suspended, and within its author's rights. */
export class LocalRule {
  readonly record: StoredRule;
  readonly #components: LocalRuleComponents;
  #running: RunningRule | undefined;
  #isSuspended = false;
  #refusal: string | undefined;

  constructor(components: LocalRuleComponents, record: StoredRule) {
    this.#components = components;
    this.record = record;
  }

  /** Starts or stops it. Called when rights change, so that firing never has to look them up. */
  reconcile(): void {
    this.#refusal = this.#findRefusal();
    const { spec, suspension } = this.record;
    if (!spec.enabled) return;
    const mayRun = suspension === undefined && this.#refusal === undefined;
    if (mayRun ? this.#running !== undefined : this.#isSuspended) return;
    this.stop();
    this.#isSuspended = !mayRun;
    if (mayRun) {
      this.#running = this.#create();
      this.#running.start();
    } else if (spec.thermostat !== undefined) {
      this.#components.devices.demand(spec.thermostat.output, spec.name, SUSPENDED);
    }
  }

  /** Withdraws its demands. A thermostat's output then goes off, unless another takes over in the same turn of the event loop. */
  stop(): void {
    const { name, thermostat } = this.record.spec;
    this.#running?.stop();
    this.#running = undefined;
    if (this.#isSuspended && thermostat !== undefined)
      this.#components.devices.demand(thermostat.output, name, undefined);
    this.#isSuspended = false;
  }

  /** Reports a missing device or right. Failed devices, dead nodes and emergency stops have their own alerts. */
  reportFaults(): void {
    const { spec, suspension } = this.record;
    if (spec.enabled && suspension === undefined)
      this.#noteFault("definition", this.#refusal ?? this.#mismatch());
  }

  view(): Rule {
    const { lastFiredAtMs } = this.record;
    const lastFiredAt = lastFiredAtMs === undefined ? null : new Date(lastFiredAtMs).toISOString();
    const { problem, ...status } = this.#status();
    return viewOf(
      { ...this.record, node: this.#components.nodes.self },
      { ...status, problem: problem?.slice(0, 1_000) ?? null, lastFiredAt },
    );
  }

  #status(): Omit<RuleStatus, "lastFiredAt"> {
    const { spec, suspension } = this.record;
    if (!spec.enabled) return { status: "disabled", problem: null, activity: null };
    if (this.#running === undefined)
      return { status: "suspended", problem: suspension ?? this.#refusal ?? null, activity: null };
    const problem = this.#mismatch() ?? this.#running.problem();
    return {
      status: problem === undefined ? "active" : "failing",
      problem: problem ?? null,
      activity: this.#running.activity() ?? null,
    };
  }

  #mismatch(): string | undefined {
    const [first] = deviceProblems(this.#components, this.record.spec, this.#components.nodes.self);
    return first === undefined ? undefined : `Edit the rule: ${first.message}`;
  }

  /** Emits one event when a fault begins. @param reason undefined if that part of the rule works */
  #noteFault(part: string, reason: string | undefined): void {
    const { events, nodes, save } = this.#components;
    const { reportedFaults = [], spec } = this.record;
    if (reportedFaults.includes(part) === (reason !== undefined)) return;
    this.record.reportedFaults =
      reason === undefined ? reportedFaults.filter((each) => each !== part) : [...reportedFaults, part];
    save(true);
    if (reason === undefined) return;
    events.emit("rules.rule.failed", {
      node: nodes.self,
      data: { name: spec.name, reason: reason.slice(0, 300) },
    });
  }

  #findRefusal(): string | undefined {
    const { evidence, rights } = this.#components;
    const { author, signature, spec } = this.record;
    const advice = "Enable the rule to run it with your own rights";
    const { signer } = evidence.recallIntent(signature);
    if (signer === undefined) return `Its author, ${author}, has been disabled or deleted. ${advice}`;
    const refusal = rightsOf(spec, rights)
      .map((access) => signer.refusal(access))
      .find((each) => each !== undefined);
    return refusal === undefined ? undefined : `${refusal}. ${advice}`;
  }

  #create(): RunningRule {
    const { now, save } = this.#components;
    const { record } = this;
    const onFired = (): void => {
      record.lastFiredAtMs = Math.floor(now());
      // A time of day must not fire a second time after a restart.
      save(record.spec.when?.type === "time");
    };
    const { thermostat } = record.spec;
    if (thermostat !== undefined)
      return new Thermostat({ ...this.#components, onFired }, record.spec, thermostat);
    return new TriggeredRule(
      {
        ...this.#components,
        onFired,
        onRunaway: (reason) => this.#suspend(reason),
        onJob: (job, refusal) => this.#noteFault(`job ${job}`, refusal),
      },
      record,
    );
  }

  #suspend(reason: string): void {
    const { events, logger, nodes, save } = this.#components;
    const { name } = this.record.spec;
    this.record.suspension = `Suspended because ${reason}. Enable it to resume`;
    this.stop();
    save(true);
    logger.warn({ rule: name, reason }, "Suspended a rule");
    events.emit("rules.rule.suspended", { node: nodes.self, data: { name, reason: reason.slice(0, 300) } });
  }
}
