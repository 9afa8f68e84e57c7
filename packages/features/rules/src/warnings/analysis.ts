// Finds out why valid rules will not do what their authors expect. It needs no peer, so `pictl apply` runs it on a plan.
import { nextTurn } from "@pi-controller/runtime/turns";
import { blockableOf, type RuleSpec, type RuleWarning } from "../contract/index.ts";
import { describeList, labelOf } from "../describe-condition.ts";
import { beats, type Claim, claimsOf, outputOf } from "./claims.ts";
import { cutShort } from "./cut-short.ts";
import { fallbackWarnings } from "./fallbacks.ts";
import { dormancy, neverActs, unusedParts } from "./never-acts.ts";
import { type Defeat, defeatOf, disagreeingBlocks, loserWarning, winnerWarning } from "./overruled.ts";
import { type KnownTimes, Reasoner, type World } from "./reasoner.ts";

export { Year } from "./year.ts";

const MAX_WARNINGS = 8;
const MAX_TEXT_LENGTH = 1_000;
const STEPS_PER_TURN = 2_000;
const STEPS_PER_QUESTION = 100;

/** The warnings for one set of rules and devices. It lets timers and I/O run as it works. */
export class Analysis {
  readonly #world: World;
  readonly #claims: ReadonlyMap<RuleSpec, readonly Claim[]>;
  /** Only those of enabled rules. */
  readonly #byOutput: ReadonlyMap<string, readonly Claim[]>;
  readonly #defeats = new Map<Claim, Defeat | undefined>();
  readonly #times: KnownTimes = new Map();
  readonly #loaded = new Set<RuleSpec>();
  #steps = 0;

  constructor(world: World, rules: readonly RuleSpec[]) {
    this.#world = world;
    this.#claims = new Map(rules.map((rule) => [rule, claimsOf(rule, world.deviceOf)]));
    this.#byOutput = Map.groupBy(
      [...this.#claims.values()].flat().filter(({ rule }) => rule.enabled),
      outputOf,
    );
  }

  /** @param rule one of those that it was given */
  async warningsOf(rule: RuleSpec): Promise<RuleWarning[]> {
    const never = await this.#ask([rule], (reasoner) => neverActs(reasoner, rule));
    const warnings = never === undefined ? await this.#otherWarnings(rule) : [never];
    return [...new Map(warnings.map((warning) => [warning.text, warning])).values()]
      .slice(0, MAX_WARNINGS)
      .map(({ kind, text }) => ({
        kind,
        text: text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH - 1)}…` : text,
      }));
  }

  async #otherWarnings(rule: RuleSpec): Promise<RuleWarning[]> {
    const claims = this.#claims.get(rule) ?? [];
    const warnings = [
      ...this.#couldBlock(rule),
      ...fallbackWarnings(rule, this.#world.deviceOf),
      ...(await this.#ask([rule], (reasoner) => [
        ...cutShort(reasoner, claims),
        ...dormancy(reasoner, rule),
        ...unusedParts(reasoner, rule),
      ])),
    ];
    if (rule.enabled) for (const claim of claims) warnings.push(...(await this.#conflictsOf(claim)));
    return warnings;
  }

  #couldBlock(rule: RuleSpec): RuleWarning[] {
    const { deviceOf } = this.#world;
    const labels = blockableOf(rule, deviceOf).map(({ device }) => labelOf(device, { device: deviceOf }));
    if (labels.length === 0) return [];
    const text = `A person or another rule can still operate ${describeList(labels)} while this rule holds. If it is a protection, make it a block.`;
    return [{ kind: "could-block", text }];
  }

  /** Both rules of a conflict get a warning, since either may be the one that is being saved. */
  async #conflictsOf(claim: Claim): Promise<RuleWarning[]> {
    const others = this.#byOutput.get(outputOf(claim)) ?? [];
    const blocking =
      claim.form === "block" ? others.filter(({ form }) => form === "block").map(({ rule }) => rule) : [];
    const warnings = await this.#ask(blocking, (reasoner) => disagreeingBlocks(reasoner, claim, others));
    const own = await this.#defeatOf(claim);
    if (own !== undefined) warnings.push(loserWarning(own));
    this.#steps += others.length;
    for (const other of others.filter((each) => beats(claim, each, this.#world.deviceOf))) {
      if (warnings.length >= MAX_WARNINGS) break;
      const defeat = await this.#defeatBy(claim, other);
      if (defeat !== undefined) warnings.push(winnerWarning(defeat, claim.rule.name));
    }
    return warnings;
  }

  /** A claim's own warning names only as many winners as it takes, but there may be others. */
  async #defeatBy(winner: Claim, claim: Claim): Promise<Defeat | undefined> {
    const defeat = await this.#defeatOf(claim);
    if (defeat === undefined || defeat.winners.includes(winner)) return defeat;
    return this.#ask([], (reasoner) => defeatOf(reasoner, claim, [winner]));
  }

  async #defeatOf(claim: Claim): Promise<Defeat | undefined> {
    if (this.#defeats.has(claim)) return this.#defeats.get(claim);
    const others = this.#byOutput.get(outputOf(claim)) ?? [];
    const rivals = others.filter((other) => beats(other, claim, this.#world.deviceOf));
    const rules = [claim, ...rivals].map(({ rule }) => rule);
    this.#steps += others.length;
    const defeat =
      rivals.length === 0
        ? undefined
        : await this.#ask(rules, (reasoner) => defeatOf(reasoner, claim, rivals));
    this.#defeats.set(claim, defeat);
    return defeat;
  }

  /** Each question has its own bound, so that a complicated rule does not hide the warnings of others. */
  async #ask<Answer>(about: readonly RuleSpec[], question: (reasoner: Reasoner) => Answer): Promise<Answer> {
    for (const rule of about.filter((each) => !this.#loaded.has(each))) {
      await this.#world.year.load(rule);
      this.#loaded.add(rule);
    }
    if (this.#steps >= STEPS_PER_TURN) {
      this.#steps = 0;
      await nextTurn();
    }
    const reasoner = new Reasoner(this.#world, this.#times);
    const answer = question(reasoner);
    this.#steps += STEPS_PER_QUESTION + reasoner.solver.steps;
    return answer;
  }
}
