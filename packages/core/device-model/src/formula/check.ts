import {
  devicesInFormula,
  type FormulaUse,
  formulasInText,
  formulaTokens,
  referenceOf,
  withFormulaInputs,
} from "../formula-names.ts";
import { type CompiledFormula, compileFormula, type DeviceOf } from "./compile.ts";
import { FormulaError } from "./parse.ts";
import { unitsAgree } from "./terms.ts";

export interface FormulaOptions extends Pick<FormulaUse, "as"> {
  /** The sensor that has the formula. */
  readonly self?: string | undefined;
  /** The unit of the quantity that the result is compared with or copied to. */
  readonly unit?: string | undefined;
}

/** @returns the formula, ready to be evaluated, or its first mistake */
export function checkFormula(
  formula: string,
  deviceOf: DeviceOf,
  { as, self, unit = "" }: FormulaOptions = {},
): CompiledFormula | FormulaError {
  try {
    if (self !== undefined) refuseCycle(formula, deviceOf, self);
    const compiled = compileFormula({ formula, as, isSensor: self !== undefined }, deviceOf);
    if (unitsAgree(compiled.unit, unit)) return compiled;
    return new FormulaError(
      { type: "symbol", text: formula, at: 0 },
      `must be in ${unit}, but is in ${compiled.unit}; convert it by multiplying`,
    );
  } catch (error) {
    if (error instanceof FormulaError) return error;
    throw error;
  }
}

export function formulaProblem(
  formula: string,
  deviceOf: DeviceOf,
  options?: FormulaOptions,
): string | undefined {
  const checked = checkFormula(formula, deviceOf, options);
  return checked instanceof FormulaError ? checked.message : undefined;
}

/** The first mistake in the placeholders of an alert's title or text. Braces that name no device are plain text. */
export function textProblem(text: string | undefined, deviceOf: DeviceOf): string | undefined {
  for (const formula of formulasInText(text)) {
    if (devicesInFormula(formula).every((name) => deviceOf(name) === undefined)) continue;
    const problem = formulaProblem(formula, deviceOf);
    if (problem !== undefined) return `in {${formula}}: ${problem}. Double the braces to send them as text`;
  }
  return undefined;
}

/** Higher than the rank of every formula sensor that it reads, since it also depends on all of that sensor's inputs. */
export function rankOf(formula: string, deviceOf: DeviceOf): number {
  return withFormulaInputs(devicesInFormula(formula), deviceOf).length;
}

/** Names only the first device of a cycle, since the author may not be allowed to see the others. */
function refuseCycle(formula: string, deviceOf: DeviceOf, self: string): void {
  for (const token of formulaTokens(formula).filter(({ type }) => type === "name")) {
    const { device } = referenceOf(token);
    if (device === self) throw new FormulaError(token, "a formula cannot read its own sensor");
    // A thermostat passes its sensor's reading on.
    const sources = withFormulaInputs([device], (name) => ({
      formula: deviceOf(name)?.formula ?? deviceOf(name)?.thermostat?.sensor,
    }));
    const shown = (name: string) => deviceOf(name)?.renamedTo ?? name;
    if (sources.includes(self))
      throw new FormulaError(token, `${shown(device)} depends on ${shown(self)}, which makes a cycle`);
  }
}
