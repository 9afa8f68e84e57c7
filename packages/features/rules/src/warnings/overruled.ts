// Finds the claims that always lose to other rules.
import { conditionDevicesOf, outputsOf, type RuleSpec, type RuleWarning } from "../contract/index.ts";
import { describeChoices, describeList } from "../describe-condition.ts";
import type { Claim } from "./claims.ts";
import type { Reasoner } from "./reasoner.ts";
import { type Formula, fewest } from "./solver.ts";

export interface Defeat {
  readonly claim: Claim;
  /** Whenever the claim applies, at least one of these does. */
  readonly winners: readonly Claim[];
}

/** @param rivals the claims that beat it when they apply */
export function defeatOf(reasoner: Reasoner, claim: Claim, rivals: readonly Claim[]): Defeat | undefined {
  const acts = reasoner.acts(claim.rule);
  const commands = rivals.filter(({ form }) => form === "set");
  // A rule may itself end a block, as by opening the valve that its pump waits for.
  const alsoSet = outputsOf(claim.rule).filter((output) => output !== claim.device.name);
  const standing = rivals.filter(
    ({ form, rule }) =>
      form !== "set" && !alsoSet.some((output) => conditionDevicesOf(rule).includes(output)),
  );
  const winners =
    covering(reasoner, reasoner.later(acts, claim.afterSeconds), standing) ??
    covering(reasoner, acts, commands);
  return winners && { claim, winners };
}

/** The fewest rivals of which one applies whenever `moment` is met. Undefined if even all of them leave a gap. */
function covering(reasoner: Reasoner, moment: Formula, rivals: readonly Claim[]): Claim[] | undefined {
  if (rivals.length === 0 || !reasoner.isPossible(moment)) return undefined;
  const absences: { readonly rival: Claim; readonly formula: Formula }[] = [];
  for (const rival of rivals) {
    if (reasoner.solver.isExhausted) return undefined;
    const formula = absenceOf(reasoner, rival.rule);
    if (!reasoner.isPossible(moment, formula)) return [rival];
    absences.push({ rival, formula });
  }
  const covers = (some: Readonly<typeof absences>): boolean =>
    !reasoner.isPossible(moment, ...some.map(({ formula }) => formula));
  return covers(absences) ? fewest(absences, covers).map(({ rival }) => rival) : undefined;
}

function absenceOf(reasoner: Reasoner, rule: RuleSpec): Formula {
  const fails = reasoner.condition(rule, false);
  return rule.when?.type === "time" ? { any: [reasoner.isDue(rule.when, false), fails] } : fails;
}

export function loserWarning({ claim, winners }: Defeat): RuleWarning {
  if (isRace(winners)) return raceWarning(claim, winners);
  const causes = describeChoices(winners.map((winner) => `the rule ${winner.rule.name} ${effectOf(winner)}`));
  return overruled(`It is always overruled: whenever it would ${wishOf(claim)}, ${causes}.`);
}

export function winnerWarning({ claim, winners }: Defeat, name: string): RuleWarning {
  if (isRace(winners)) return raceWarning(claim, [claim]);
  const allies = winners.map(({ rule }) => rule.name).filter((each) => each !== name);
  const subject = allies.length === 0 ? "It" : `Together with ${describeList(allies)}, it`;
  return overruled(
    `${subject} always overrules the rule ${claim.rule.name} when that would ${wishOf(claim)}.`,
  );
}

function isRace(winners: readonly Claim[]): boolean {
  return winners.some(({ form, rule }) => form === "set" && rule.when?.type !== "time");
}

function raceWarning({ device }: Claim, others: readonly Claim[]): RuleWarning {
  const names = describeChoices(others.map(({ rule }) => rule.name));
  return overruled(
    `The rule ${names} also sets ${device.displayName} on the same trigger, so one overrules the other, in no fixed order.`,
  );
}

/** @param others the claims of all rules on the same output */
export function disagreeingBlocks(reasoner: Reasoner, block: Claim, others: readonly Claim[]): RuleWarning[] {
  if (block.form !== "block" || block.device.kind !== "cover") return [];
  return others
    .filter(({ form, value }) => form === "block" && value !== block.value)
    .filter(
      ({ rule }) =>
        reasoner.isPossible(reasoner.acts(block.rule), reasoner.acts(rule)) && !reasoner.solver.isExhausted,
    )
    .map(({ device, rule, value }) => {
      const outcome =
        typeof value === "number" && typeof block.value === "number"
          ? `it is held ${stateOf({ device, value: Math.min(value, block.value) })}`
          : "one overrules the other";
      return overruled(
        `It holds ${device.displayName} ${stateOf(block)}, but the rule ${rule.name} holds it ${stateOf({ device, value })}. If both blocks apply, ${outcome}.`,
      );
    });
}

export function wishOf({ device, form, value }: Claim): string {
  const { displayName, kind } = device;
  if (form === "keep") return `keep ${displayName} ${stateOf({ device, value })}`;
  if (value === "on" || value === "off") return `switch ${displayName} ${value}`;
  if (kind === "cover" && (value === 0 || value === 100))
    return `${value === 0 ? "close" : "open"} ${displayName}`;
  return value === "toggle" ? `toggle ${displayName}` : `set ${displayName} to ${value}`;
}

function effectOf(claim: Claim): string {
  if (claim.form === "set") return "undoes that at the same time";
  if (claim.form === "keep") return `keeps it ${stateOf(claim)}`;
  return claim.device.kind === "cover" ? `holds it ${stateOf(claim)}` : "blocks it";
}

function stateOf({ device, value }: Pick<Claim, "device" | "value">): string {
  if (value === "on" || value === "off") return value;
  if (value === "stop") return "where it is";
  if (device.kind === "cover" && (value === 0 || value === 100)) return value === 0 ? "closed" : "open";
  return `at ${value}`;
}

export function overruled(text: string): RuleWarning {
  return { kind: "overruled", text };
}
