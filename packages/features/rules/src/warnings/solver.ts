// Decides whether constraints on independent variables can all be met, by a backtracking search of bounded length.
import { EVERYTHING, intersection, type Ranges, union } from "./ranges.ts";

export type Formula =
  | { readonly variable: string; readonly within: Ranges }
  | { readonly all: readonly Formula[] }
  | { readonly any: readonly Formula[] };

export const ALWAYS: Formula = { all: [] };
export const NEVER: Formula = { any: [] };

/** An ordinary question needs a few hundred. */
const MAX_STEPS = 20_000;
const EDGES_PER_STEP = 16;

/** Once it has used up its steps, it finds everything possible. */
export class Solver {
  #steps = 0;

  get steps(): number {
    return this.#steps;
  }

  get isExhausted(): boolean {
    return this.#steps > MAX_STEPS;
  }

  /** Counts work, which includes building formulas. */
  spend(steps: number): void {
    this.#steps += steps;
  }

  isPossible(formula: Formula): boolean {
    return this.#search([formula], new Map());
  }

  /** The values that a variable can have while a formula is met, and perhaps more. */
  valuesOf(variable: string, formula: Formula): Ranges {
    if ("variable" in formula) return formula.variable === variable ? formula.within : EVERYTHING;
    const isAll = "all" in formula;
    let values = isAll ? EVERYTHING : [];
    for (const part of isAll ? formula.all : formula.any) {
      values = (isAll ? intersection : union)(values, this.valuesOf(variable, part));
      this.spend(1 + values.length / EDGES_PER_STEP);
    }
    return values;
  }

  /** Applies everything that leaves no choice, and then tries each branch of the smallest choice. Changes both arguments. */
  #search(pending: Formula[], values: Map<string, Ranges>): boolean {
    const choices: { readonly any: readonly Formula[] }[] = [];
    this.spend(values.size);
    for (const formula of pending) {
      this.spend(1);
      if (this.isExhausted) return true;
      if ("all" in formula) pending.push(...formula.all);
      else if ("any" in formula) choices.push(formula);
      else {
        const before = values.get(formula.variable) ?? EVERYTHING;
        const left = intersection(before, formula.within);
        this.spend((before.length + formula.within.length) / EDGES_PER_STEP);
        if (left.length === 0) return false;
        values.set(formula.variable, left);
      }
    }
    const [first, ...others] = choices.sort((one, other) => one.any.length - other.any.length);
    return first?.any.some((branch) => this.#search([branch, ...others], new Map(values))) ?? true;
  }
}

/** Drops each item that a claim does not need. @param holdsFor is true for all of `items` */
export function fewest<Item>(
  items: readonly Item[],
  holdsFor: (items: readonly Item[]) => boolean,
): readonly Item[] {
  let needed = items;
  for (const item of items.toReversed()) {
    const rest = needed.filter((each) => each !== item);
    if (holdsFor(rest)) needed = rest;
  }
  return needed;
}
