// Finds the devices in a formula without loading its parser. Both use the same tokens, so a formula can read only the devices
// whose rights were checked.
import * as z from "zod";
import { anyFormulaSchema, type DeviceInfo } from "./device.ts";

export const MAX_FORMULA_LENGTH = 500;

export const formulaSchema = anyFormulaSchema.min(1).max(MAX_FORMULA_LENGTH);

/** A text with formulas between braces. */
export const textWithFormulasSchema = z.string();

/** The functions that sum their operand over time. */
const TOTAL_FUNCTIONS = ["energy", "integral", "runtime"] as const;
export type TotalFunction = (typeof TOTAL_FUNCTIONS)[number];

export interface FormulaUse {
  readonly formula: string;
  /** A duration's value is in seconds. */
  readonly as?: "duration" | undefined;
}

export interface FormulaToken {
  readonly type: "number" | "function" | "name" | "symbol";
  readonly text: string;
  /** Its index in the formula. */
  readonly at: number;
}

export interface FormulaReference {
  readonly device: string;
  readonly channel?: string | undefined;
}

const DEVICE_NAME = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/;
const TOKEN =
  /(?<number>(?:(?:\d+(?:\.\d+)?(?:ms|min|[smhd]))+|\d+(?:\.\d+)?(?:e[-+]?\d+)?)(?![\w.]|-+\w))|(?:and|or|not)(?![\w.-])|(?<call>[a-zA-Z]\w*(?=\s*\())|(?<name>(?:\w+(?:-+\w+)*|'[a-z0-9-]+')(?:\.\w+)?)|[<>=!]=|\S/gu;
/** Double quotes rule out JSON, and doubled braces stand for themselves. */
const PLACEHOLDER = /\{\{([^{}]*)\}\}|\{\s*([^{}"\s][^{}"]*)\}/g;

/** Such a formula always names a device, even if it looks like a number. */
export function isDeviceName(formula: string): boolean {
  return DEVICE_NAME.test(formula);
}

export function formulaTokens(formula: string): FormulaToken[] {
  if (isDeviceName(formula)) return [{ type: "name", text: formula, at: 0 }];
  return Array.from(formula.matchAll(TOKEN), ({ 0: text, groups: { call, name, number } = {}, index }) => ({
    type: number ? "number" : call ? "function" : name ? "name" : "symbol",
    text,
    at: index,
  }));
}

export function referenceOf({ text }: FormulaToken): FormulaReference {
  const [device = "", channel] = text.replaceAll("'", "").split(".");
  return { device, channel };
}

export function referencesInFormula(formula: string): FormulaReference[] {
  return formulaTokens(formula)
    .filter(({ type }) => type === "name")
    .map(referenceOf);
}

/** Like `referencesInFormula`, but also with the channels that `today(meter)` and `dewPoint(sensor)` pick by themselves. */
export function channelsInFormula(
  formula: string,
  deviceOf: (name: string) => Pick<DeviceInfo, "channels"> | undefined,
): FormulaReference[] {
  const tokens = formulaTokens(formula).filter(({ text }) => text !== "(");
  return tokens.flatMap((token, index): FormulaReference[] => {
    if (token.type !== "name") return [];
    const { channel, device } = referenceOf(token);
    const isOnlyArgument = channel === undefined && tokens[index + 1]?.text === ")";
    const caller = isOnlyArgument ? tokens[index - 1]?.text : undefined;
    return [channel, ...channelsPickedBy(caller, deviceOf(device))].map((each) => ({
      device,
      channel: each,
    }));
  });
}

function channelsPickedBy(
  caller: string | undefined,
  device: Pick<DeviceInfo, "channels"> | undefined,
): string[] {
  if (caller === "dewPoint" || caller === "absoluteHumidity") return ["temperature", "humidity"];
  const total = device?.channels.find(({ type }) => type === "total");
  return caller === "today" && total !== undefined ? [total.name] : [];
}

export function isTotalFunction(name: string): name is TotalFunction {
  return TOTAL_FUNCTIONS.some((each) => each === name);
}

export function hasRunningTotal(formula = ""): boolean {
  return formulaTokens(formula).some(({ text, type }) => type === "function" && isTotalFunction(text));
}

/** Each name once. */
export function devicesInFormula(formula?: string): string[] {
  if (formula === undefined) return [];
  return [...new Set(referencesInFormula(formula).map(({ device }) => device))];
}

export interface Renaming {
  readonly from: string;
  readonly to: string;
}

/** Gives the name that replaces a device's. */
export type Rename = (name: string) => string;

/** Replaces the names of devices, and leaves everything else as it was typed. */
export function mapFormula(formula: string, rename: Rename): string {
  if (isDeviceName(formula)) return rename(formula);
  return formulaTokens(formula)
    .filter(({ type }) => type === "name")
    .reduceRight((text, token) => {
      const { channel, device } = referenceOf(token);
      const name = rename(device);
      if (name === device) return text;
      const reference = `${quotedIfNeeded(name)}${channel === undefined ? "" : `.${channel}`}`;
      return text.slice(0, token.at) + reference + text.slice(token.at + token.text.length);
    }, formula);
}

/** A name such as 2m or not would be read as something else. */
function quotedIfNeeded(name: string): string {
  const [, first, ...rest] = formulaTokens(`(${name})`);
  return first?.type === "name" && rest.length === 1 ? name : `'${name}'`;
}

/** Likewise for the formulas between braces in an alert's title or text. */
export function mapText(text: string, rename: Rename): string {
  return text.replace(PLACEHOLDER, (typed, _literal, formula?: string) =>
    formula === undefined ? typed : typed.replace(formula.trim(), () => mapFormula(formula.trim(), rename)),
  );
}

export function renameInFormula(formula: string, { from, to }: Renaming): string {
  return mapFormula(formula, (name) => (name === from ? to : name));
}

export function renameInText(text: string, { from, to }: Renaming): string {
  return mapText(text, (name) => (name === from ? to : name));
}

/** These devices, and all that they read through any number of formula sensors. It ends even if those form a cycle. */
export function withFormulaInputs(
  names: readonly string[],
  deviceOf: (name: string) => Pick<DeviceInfo, "formula"> | undefined,
): string[] {
  const found = new Set(names);
  for (const name of found) for (const input of devicesInFormula(deviceOf(name)?.formula)) found.add(input);
  return [...found];
}

/** The formulas between braces in an alert's title or text. */
export function formulasInText(text = ""): string[] {
  return [...text.matchAll(PLACEHOLDER)].flatMap(([, , formula]) => formula?.trim() ?? []);
}

/** @param textOf returns undefined to leave a placeholder as it was typed */
export function fillText(text: string, textOf: (formula: string) => string | undefined): string {
  return text.replace(PLACEHOLDER, (typed, literal?: string, formula?: string) =>
    formula === undefined ? `{${literal}}` : (textOf(formula.trim()) ?? typed),
  );
}
