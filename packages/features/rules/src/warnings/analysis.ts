// Finds common reasons why valid rules will not do what their authors expect. It needs no peer, so `pictl apply` runs it on a plan.
import { blockableOf, type DeviceLookup, type RuleSpec, type RuleWarning } from "../contract/index.ts";
import { describeList, labelOf } from "../describe-condition.ts";
import { type Claim, claimsOf, outputOf } from "./claims.ts";
import { cutShort } from "./cut-short.ts";
import { fallbackWarnings } from "./fallbacks.ts";
import { neverActs } from "./never-acts.ts";
import { sharedOutputWarnings } from "./shared-outputs.ts";

const MAX_WARNINGS = 8;
const MAX_TEXT_LENGTH = 1_000;

/** The warnings for one set of rules and devices. */
export class Analysis {
  readonly #deviceOf: DeviceLookup;
  /** The claims of the enabled rules. */
  readonly #byOutput: ReadonlyMap<string, readonly Claim[]>;

  constructor(deviceOf: DeviceLookup, rules: readonly RuleSpec[]) {
    this.#deviceOf = deviceOf;
    this.#byOutput = Map.groupBy(
      rules.filter(({ enabled }) => enabled).flatMap((rule) => claimsOf(rule, deviceOf)),
      outputOf,
    );
  }

  warningsOf(rule: RuleSpec): RuleWarning[] {
    const never = neverActs(rule, this.#deviceOf);
    const warnings = never === undefined ? this.#otherWarnings(rule) : [never];
    return [...new Map(warnings.map((warning) => [warning.text, warning])).values()]
      .slice(0, MAX_WARNINGS)
      .map(({ kind, text }) => ({
        kind,
        text: text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH - 1)}…` : text,
      }));
  }

  #otherWarnings(rule: RuleSpec): RuleWarning[] {
    const claims = claimsOf(rule, this.#deviceOf);
    const shared = (claim: Claim) => sharedOutputWarnings(claim, this.#byOutput.get(outputOf(claim)) ?? []);
    return [
      ...this.#couldBlock(rule),
      ...fallbackWarnings(rule, this.#deviceOf),
      ...cutShort(claims),
      ...(rule.enabled ? claims.flatMap(shared) : []),
    ];
  }

  #couldBlock(rule: RuleSpec): RuleWarning[] {
    const deviceOf = this.#deviceOf;
    const labels = blockableOf(rule, deviceOf).map(({ device }) => labelOf(device, { device: deviceOf }));
    if (labels.length === 0) return [];
    const text = `A person or another rule can still operate ${describeList(labels)} while this rule holds. If it is a protection, make it a block.`;
    return [{ kind: "could-block", text }];
  }
}
