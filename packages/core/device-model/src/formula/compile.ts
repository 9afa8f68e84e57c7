// Checks a formula against its devices, and turns it into a function.

import { standardUnit } from "@pi-controller/schema";
import type { Channel, DeviceInfo } from "../device.ts";
import { type FormulaUse, isTotalFunction, type TotalFunction } from "../formula-names.ts";
import { nameOf } from "../names.ts";
import { channelOf, describeQuantity } from "../quantities.ts";
import { stateWordsOf } from "../words.ts";
import { absoluteHumidity, dewPoint, formulaFunctions, interpolate, operations, tidy } from "./functions.ts";
import {
  type Call,
  type Expression,
  FormulaError,
  isYesOrNo,
  parseFormula,
  type Reference,
} from "./parse.ts";
import { conversionOf, needsConversion, RunningTotal } from "./running-total.ts";
import {
  applied,
  commonDimension,
  type Evaluate,
  MAX_MAGNITUDE,
  PLAIN,
  secondsPer,
  type Term,
} from "./terms.ts";
import { type Statistic, statistics, TimeWindow } from "./window.ts";

export const MAX_FORMULA_READINGS = 32;
export const MAX_FORMULA_WINDOWS = 8;
const MAX_WINDOW_SECONDS = 7 * 86_400;

export type DeviceOf = (name: string) => DeviceInfo | undefined;

export interface Reading {
  readonly device: string;
  readonly channel: Channel;
  /** A figure in a meter's state that is read instead of the channel's value. */
  readonly figure?: "today" | "consumed" | undefined;
}

export interface CompiledFormula {
  readonly readings: readonly Reading[];
  /** Each evaluation records its values in these. */
  readonly windows: readonly TimeWindow[];
  readonly totals: readonly RunningTotal[];
  /** Empty if it cannot be told. */
  readonly unit: string;
  readonly evaluate: Evaluate;
  /** Such as `21.5 °C`, `open` or `yes`. */
  describe(value: number): string;
}

interface Use extends FormulaUse {
  /** Only a sensor can have running totals. */
  readonly isSensor?: boolean;
}

/** @throws FormulaError */
export function compileFormula({ as, formula, isSensor = false }: Use, deviceOf: DeviceOf): CompiledFormula {
  const compiler = new Compiler(deviceOf, { isDuration: as === "duration", isSensor });
  const { evaluate, expression, timePower, unit } = compiler.term(parseFormula(formula));
  if (as === "duration" && timePower !== 1) {
    const advice =
      timePower < 1
        ? "give its device the unit s, min or h, or multiply by a time such as 1m"
        : "it multiplies two times, since a device in s, min or h is one already";
    throw new FormulaError(expression.token, `must be a time: ${advice}`);
  }
  const { readings, totals, windows } = compiler;
  const channel = expression.type === "reference" ? readings[0]?.channel : undefined;
  const decimals = channel?.decimals ?? (expression.token.text === "round" ? 6 : 2);
  const words = isYesOrNo(expression)
    ? ["no", "yes"]
    : channel?.type === "binary"
      ? stateWordsOf(channel)
      : [];
  return {
    readings,
    totals,
    windows,
    unit,
    evaluate(values, nowMs) {
      const result = evaluate(values, nowMs);
      if (result === undefined) return undefined;
      return Math.abs(result) > MAX_MAGNITUDE ? Number.NaN : tidy(result);
    },
    describe: (value) =>
      words[Number(value !== 0)] ??
      describeQuantity(Number(value.toFixed(decimals)), { unit: as === "duration" ? "s" : unit }),
  };
}

class Compiler {
  readonly readings: Reading[] = [];
  readonly windows: TimeWindow[] = [];
  readonly totals: RunningTotal[] = [];
  readonly #deviceOf: DeviceOf;
  readonly #isDuration: boolean;
  readonly #isSensor: boolean;
  #isWithinToday = false;

  constructor(deviceOf: DeviceOf, { isDuration, isSensor }: { isDuration: boolean; isSensor: boolean }) {
    this.#deviceOf = deviceOf;
    this.#isDuration = isDuration;
    this.#isSensor = isSensor;
  }

  term(expression: Expression): Term {
    if (expression.type === "reference") return this.#reading(expression);
    if (expression.type === "call") return this.#call(expression);
    const isTime = expression.type === "duration";
    if (this.#isDuration)
      return { expression, unit: "", timePower: Number(isTime), evaluate: () => expression.value };
    // Otherwise max(a, 1h) would quietly be 3600, and a level of 2m would be 120.
    if (isTime)
      throw new FormulaError(
        expression.token,
        `${expression.token.text} is a time, which belongs in a duration or in a function such as average or highest`,
      );
    return { ...PLAIN, expression, evaluate: () => expression.value };
  }

  #device({ device: name, token }: Reference): DeviceInfo {
    const device = this.#deviceOf(name);
    if (device !== undefined) return device;
    // It suggests no similar names, since the author may not be allowed to see them.
    const advice = name.includes("-") ? "; to subtract, put spaces around the minus" : "";
    throw new FormulaError(token, `there is no device named ${name}${advice}`);
  }

  #reading(expression: Reference, figure?: Reading["figure"]): Term {
    const { device, token } = expression;
    const info = this.#device(expression);
    const channel = channelOf(info, expression.channel, "trigger");
    if (channel === undefined) {
      const names = info.channels.map(({ name }) => name).join(", ");
      throw new FormulaError(token, `${nameOf(info)} has no channel ${expression.channel}, only ${names}`);
    }
    const known = this.readings.findIndex(
      (each) => each.device === device && each.channel.name === channel.name && each.figure === figure,
    );
    const index = known >= 0 ? known : this.readings.push({ device, channel, figure }) - 1;
    if (index >= MAX_FORMULA_READINGS)
      throw new FormulaError(token, `must read at most ${MAX_FORMULA_READINGS} channels`);
    const term: Term = { expression, unit: channel.unit, timePower: 0, evaluate: (values) => values[index] };
    const seconds = this.#isDuration ? secondsPer(channel.unit) : undefined;
    if (seconds === undefined) return term;
    return { expression, unit: "", timePower: 1, evaluate: applied([term], (value) => value * seconds) };
  }

  #call(call: Call): Term {
    const { operands, token } = call;
    const [first] = operands;
    const signature = formulaFunctions.get(token.text);
    if (token.type === "function" && signature === undefined)
      throw new FormulaError(
        token,
        `${token.text} is not one of the functions ${[...formulaFunctions.keys()].join(", ")}`,
      );
    const [, fewest = 1, most = 2] = signature ?? [];
    if (first === undefined || operands.length < fewest || operands.length > most) throw misused(call);
    const statistic = statistics.find((each) => each === token.text);
    if (statistic !== undefined) return this.#window(call, first, statistic);
    if (isTotalFunction(token.text)) return this.#runningTotal(call, first, token.text);
    switch (token.text) {
      case "today":
        return this.#today(call, first);
      case "table":
        return this.#table(call, first);
      case "dewPoint":
      case "absoluteHumidity":
        return this.#moisture(call, first);
      case "if":
      case "fallback":
        return this.#choice(call);
      default:
        return this.#operation(call);
    }
  }

  #operation(expression: Call): Term {
    const { text } = expression.token;
    const operation = operations.get(text);
    if (operation === undefined)
      throw new FormulaError(expression.token, "a pair such as 1:400 belongs in a table");
    const operands = expression.operands.map((each) => this.term(each));
    const evaluate = applied(operands, operation.apply);
    const [left = 0, right = 0] = operands.map(({ timePower }) => timePower);
    if (text === "*" || text === "/")
      return { expression, evaluate, unit: "", timePower: text === "*" ? left + right : left - right };
    const common = operation.units && commonDimension(text === "round" ? operands.slice(0, 1) : operands);
    return { ...PLAIN, ...(operation.units === "kept" && common), expression, evaluate };
  }

  #choice(expression: Call): Term {
    const operands = expression.operands.map((each) => this.term(each));
    const isIf = expression.token.text === "if";
    const evaluate: Evaluate = (values, nowMs) => {
      const results = operands.map((each) => each.evaluate(values, nowMs));
      if (!isIf) return results.find(Number.isFinite) ?? results.at(-1);
      if (results.includes(undefined)) return undefined;
      return Number.isNaN(results[0]) ? Number.NaN : results[results[0] === 0 ? 2 : 1];
    };
    return { ...commonDimension(operands.slice(isIf ? 1 : 0)), expression, evaluate };
  }

  #today(call: Call, meter: Expression): Term {
    if (isRunningTotal(meter)) {
      this.#isWithinToday = true;
      const term = this.term(meter);
      this.#isWithinToday = false;
      return { ...term, expression: call };
    }
    if (meter.type !== "reference") throw misused(call);
    const info = this.#device(meter);
    const total = meter.channel ?? totalOf(info);
    if (total === undefined || !this.#isTotal({ ...meter, channel: total }))
      throw new FormulaError(
        meter.token,
        `today needs a counter or a channel with type: total, which ${meter.token.text} is not; for a switch or a power, put runtime( ) or energy( ) around it`,
      );
    return this.#reading({ ...meter, channel: total }, "today");
  }

  #table(expression: Call, first: Expression): Term {
    const value = this.term(first);
    const points = expression.operands.slice(1).map((pair) => {
      const [from, to] = pair.type === "call" && pair.token.text === ":" ? pair.operands : [];
      if (from === undefined || to === undefined || !("value" in from))
        throw new FormulaError(pair.token, "expected a pair that begins with a number, such as 1:400");
      commonDimension([value, this.term(from)]);
      return { from, to: this.term(to) };
    });
    const steps = points.map(({ from }, index) =>
      Math.sign(from.value - (points[index - 1]?.from.value ?? 0)),
    );
    const stray = points.find((_, index) => index > 0 && (steps[index] === 0 || steps[index] !== steps[1]));
    if (stray !== undefined)
      throw new FormulaError(
        stray.from.token,
        "the first numbers of a table's pairs must all rise or all fall",
      );
    if (steps[1] === -1) points.reverse();
    const [inputs, outputs] = [points.map(({ from }) => from.value), points.map(({ to }) => to)];
    const evaluate = applied([value, ...outputs], (input, ...results) => interpolate(input, inputs, results));
    return { ...commonDimension(outputs), expression, evaluate };
  }

  #moisture(expression: Call, first: Expression): Term {
    const [, second] = expression.operands;
    const ofSensor = (channel: string): Term => {
      if (first.type !== "reference" || first.channel !== undefined) throw misused(expression);
      return this.#reading({ ...first, channel });
    };
    const temperature = second === undefined ? ofSensor("temperature") : this.term(first);
    const humidity = second === undefined ? ofSensor("humidity") : this.term(second);
    const unit = standardUnit(temperature.unit) || "°C";
    if ((unit !== "°C" && unit !== "°F") || !/^$|%/.test(humidity.unit))
      throw new FormulaError(expression.token, "needs a temperature in °C or °F, and then a humidity in %");
    const [scale, offset] = unit === "°F" ? [1.8, 32] : [1, 0];
    const isDewPoint = expression.token.text === "dewPoint";
    const evaluate = applied([temperature, humidity], (degrees, percent) => {
      const celsius = (degrees - offset) / scale;
      return isDewPoint ? dewPoint(celsius, percent) * scale + offset : absoluteHumidity(celsius, percent);
    });
    return { expression, evaluate, unit: isDewPoint ? unit : "g/m³", timePower: 0 };
  }

  #window(expression: Call, first: Expression, statistic: Statistic): Term {
    const [, length] = expression.operands;
    if (length?.type !== "duration") throw misused(expression);
    if (length.value < 1 || length.value > MAX_WINDOW_SECONDS)
      throw new FormulaError(length.token, "the time must be from 1s to 7d");
    const countsRises = (statistic === "change" || statistic === "rate") && this.#isTotal(first);
    const consumed = countsRises ? this.#consumed(first) : undefined;
    const inner = consumed ?? this.term(first);
    const kindOfTotal = consumed === undefined ? "total" : "consumption";
    const window = new TimeWindow(length.value * 1_000, countsRises ? kindOfTotal : "gauge");
    if (this.windows.push(window) > MAX_FORMULA_WINDOWS)
      throw new FormulaError(
        expression.token,
        `must have at most ${MAX_FORMULA_WINDOWS} functions over a time`,
      );
    const evaluate: Evaluate = (values, nowMs) => {
      const value = inner.evaluate(values, nowMs);
      const isKnown = Number.isFinite(value);
      window.record(isKnown ? value : undefined, nowMs);
      return isKnown ? window.get(statistic) : value;
    };
    return { ...inner, ...(statistic === "rate" && PLAIN), expression, evaluate };
  }

  #runningTotal(expression: Call, first: Expression, name: TotalFunction): Term {
    if (!this.#isSensor)
      throw new FormulaError(
        expression.token,
        `${name} belongs in a formula sensor, which saves its total; add one, and use its name here`,
      );
    const inner = this.term(first);
    const { perHour, unit } = conversionOf(name, first, inner.unit);
    const inputs = referencesIn(first);
    const hidden = referencesIn(first, isYesOrNo)
      .map((each) => channelOf(this.#device(each), each.channel, "trigger")?.unit ?? "")
      .find((each) => needsConversion(name, each));
    if (inner.unit === "" && hidden !== undefined)
      throw new FormulaError(
        expression.token,
        `multiplying hides the unit ${hidden} from ${name}; multiply outside it, as in ${name}(value) * 0.5`,
      );
    const total = new RunningTotal(name, inputs.map(({ token }) => token.text).join(), this.#isWithinToday);
    this.totals.push(total);
    const evaluate: Evaluate = (values, nowMs) => {
      const value = inner.evaluate(values, nowMs);
      const isKnown = value !== undefined && Math.abs(value) <= MAX_MAGNITUDE;
      const sum = total.record(isKnown ? perHour(value) : 0, nowMs);
      return isKnown ? sum : value;
    };
    return { expression, evaluate, unit, timePower: 0 };
  }

  #isTotal(expression: Expression): boolean {
    return isMadeOfTotals(
      expression,
      (each) =>
        isTotalCall(each) ||
        (each.type === "reference" &&
          channelOf(this.#device(each), each.channel, "trigger")?.type === "total"),
    );
  }

  /** A meter's consumption, which does not jump when its total is set or replaced. Undefined for anything else. */
  #consumed(expression: Expression): Term | undefined {
    if (expression.type !== "reference") return undefined;
    const info = this.#device(expression);
    const isMeter = info.kind === "counter" || info.meter !== undefined;
    return isMeter && (expression.channel ?? info.channels[0]?.name) === totalOf(info)
      ? this.#reading(expression, "consumed")
      : undefined;
  }
}

/** Whether a formula only counts up by itself, as `energy(heater) * 0.3` does. */
export function isRunningTotal(expression: Expression): boolean {
  return isMadeOfTotals(expression, isTotalCall);
}

function referencesIn(expression: Expression, isLeftOut?: (part: Expression) => boolean): Reference[] {
  if (isLeftOut?.(expression) === true) return [];
  if (expression.type === "call") return expression.operands.flatMap((each) => referencesIn(each, isLeftOut));
  return expression.type === "reference" ? [expression] : [];
}

function isTotalCall({ token, type }: Expression): boolean {
  return type === "call" && isTotalFunction(token.text);
}

/** Whether it is a total, a sum of totals, or a total that is converted to another unit. */
function isMadeOfTotals(expression: Expression, isTotal: (part: Expression) => boolean): boolean {
  if (isTotal(expression)) return true;
  if (expression.type !== "call") return false;
  const { operands, token } = expression;
  const [first, ...others] = operands.filter(({ type }) => type !== "number");
  if (first === undefined || !isMadeOfTotals(first, isTotal)) return false;
  if (token.text === "+") return others.every((each) => isMadeOfTotals(each, isTotal));
  return others.length === 0 && (token.text === "*" || (token.text === "/" && first === operands[0]));
}

function totalOf({ channels }: DeviceInfo): string | undefined {
  return channels.find(({ type }) => type === "total")?.name;
}

function misused({ token }: Call): FormulaError {
  return new FormulaError(token, `${token.text} is written as in ${formulaFunctions.get(token.text)?.[0]}`);
}
