import { MeshError } from "@pi-controller/schema";
import type { RootAccess, RunOptions } from "../root-access.ts";

/**
 * Runs a program that must succeed.
 *
 * @returns its standard output
 * @throws MeshError INTERNAL with the last line of its standard error
 */
export async function runChecked(
  access: RootAccess,
  program: string,
  args: readonly string[],
  options?: RunOptions,
): Promise<string> {
  const { exitCode, stdout, stderr } = await access.run(program, args, options);
  if (exitCode === 0) return stdout;
  const complaint = withoutSecrets(stderr.trim().split("\n").at(-1) ?? "");
  const name = program.slice(program.lastIndexOf("/") + 1);
  throw new MeshError(
    "INTERNAL",
    `${name} ${args[0] ?? ""} failed on this machine: ${complaint === "" ? `exit code ${exitCode}` : complaint}`,
  );
}

/** K3s' tokens: `K10<CA hash>::<user>:<password>`, and the short form for agents, `abcdef.0123456789abcdef`. */
const TOKENS = /K10[0-9a-f]{64}::\S+|\b[a-z0-9]{6}\.[a-z0-9]{16}\b/g;

/**
 * Redacts cluster tokens from text that is shown or logged.
 *
 * @param known other secrets that the text may contain
 */
export function withoutSecrets(text: string, known: readonly string[] = []): string {
  const rest = text.replace(TOKENS, "(secret)");
  return known
    .filter((secret) => secret !== "")
    .reduce((left, secret) => left.replaceAll(secret, "(secret)"), rest);
}
