import type { Format } from "./format.ts";

/**
 * The problem to report when a command has only fetched an SSH host key. There is none for JSON or YAML, because a script asks
 * for those to read the key, which is the documented first step.
 */
export function unconfirmedHostKey(hostKey: string | null, format: Format | undefined): readonly string[] {
  if (format === "json" || format === "yaml") return [];
  return [
    `Nothing was done yet. If this is the machine's host key, run the command again with --host-key '${hostKey}'`,
  ];
}
