import { UsageError } from "@pi-controller/cli-kit";
import { readNumber, withNameSuggestion } from "@pi-controller/schema";
import type * as z from "zod";

/** Checks an argument before any request, so that the error names it as it was typed. @throws UsageError */
export function checked<Schema extends z.ZodType>(
  argument: string,
  schema: Schema,
  value: unknown,
): z.output<Schema> {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const message = result.error.issues[0]?.message ?? "is invalid";
  const text = `${argument}${message.startsWith("must") ? "" : ":"} ${message}`;
  throw new UsageError(typeof value === "string" ? withNameSuggestion(text, value) : text);
}

/** @returns undefined if the flag was not given. @throws UsageError unless it is a whole number within the schema's limits */
export function wholeNumber(
  flag: string,
  { maxValue, minValue }: z.ZodNumber,
  text: string | undefined,
): number | undefined {
  if (text === undefined) return undefined;
  const value = readNumber(text) ?? Number.NaN;
  if (Number.isInteger(value) && value >= (minValue ?? 0) && value <= (maxValue ?? Infinity)) return value;
  throw new UsageError(`--${flag} must be a whole number from ${minValue} to ${maxValue}, not “${text}”`);
}
