import { readChoice } from "@pi-controller/schema";
import type { Terminal } from "./terminal.ts";
import { UsageError } from "./usage-error.ts";

const formats = ["table", "wide", "json", "yaml", "name"] as const;
/** The commands of procedures can also print CSV. */
export const procedureFormats = [...formats, "csv"] as const;
export type Format = (typeof procedureFormats)[number];

/** @throws UsageError */
export function formatOf(text: string | undefined, choices: readonly Format[] = formats): Format | undefined {
  const format = readChoice(text ?? "", choices);
  if (text === undefined || format !== undefined) return format;
  throw new UsageError(`-o must be one of ${choices.join(", ")}, not “${text}”`);
}

/** Whether the output is for people, and not for a program. */
export function isForPeople(format: Format | undefined): boolean {
  return format === undefined || format === "table" || format === "wide";
}

/** Prints `data` if `-o` asks for JSON or YAML, and `text` otherwise. @throws UsageError for an unknown format */
export async function printAs(
  output: string | undefined,
  { data, text }: { readonly data: object; readonly text: string },
  terminal: Terminal,
): Promise<void> {
  const format = formatOf(output);
  if (format === "yaml") {
    const { default: yaml } = await import("yaml");
    terminal.print(yaml.stringify(data));
  } else {
    terminal.print(format === "json" ? `${JSON.stringify(data, null, 2)}\n` : text);
  }
}
