import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import type { run } from "../../packages/cli/src/run.ts";
import { fill, named } from "./match.ts";
import type { SentRequest, WatchedPeer } from "./watched-peer.ts";

/** A command line, and what a release's `pictl` did with it. */
export interface RecordedCommand {
  /** `{file}` is a small file. */
  readonly args: readonly string[];
  readonly stdin?: string;
  readonly exitCode: number;
  /** The last request. Earlier ones only look up names. */
  readonly sends?: SentRequest;
  /** Standard output, if the command line chooses a format. Tables are for people, and may change. */
  readonly prints?: string;
}

export interface CommandResult {
  readonly exitCode: number;
  readonly requests: readonly SentRequest[];
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Logs `pictl` in to a watched peer, with a configuration file in the released format.
 *
 * @param pictl the function `run` of a release, or of this repository
 * @param directory for the files of `pictl`
 * @returns a function that runs one command line
 */
export function loggedInPictl(
  pictl: typeof run,
  peer: WatchedPeer,
  directory: string,
): (command: Pick<RecordedCommand, "args" | "stdin">) => Promise<CommandResult> {
  const { apiToken: token, password, userName } = peer.access;
  const env = { PICTL_CONFIG: join(directory, "config.json"), PICTL_SOCKET: join(directory, "no-socket") };
  const tokenExpiresAt = new Date(Date.now() + 86_400_000).toISOString();
  const garden = { urls: [peer.url], rootCertificate: null, userName, token, tokenExpiresAt };
  writeFileSync(env.PICTL_CONFIG, JSON.stringify({ current: "garden", contexts: { garden } }));
  const file = join(directory, "file.txt");
  writeFileSync(file, "content of the file");
  const names = new Map([...peer.names, ["file", file], ["password", password]]);
  return async ({ args, stdin = "" }) => {
    const { terminal, printed, notes } = testTerminal({
      askSecret: async () => "a-typed-secret",
      readInput: async () => Buffer.from(fill(stdin, names)),
    });
    const exitCode = await pictl(fill(args, names), { terminal, env: { ...env, PICTL_PASSWORD: password } });
    const output = { requests: peer.takeRequests(), stdout: printed.join(""), stderr: notes.join("") };
    return { exitCode, ...named(output, names) };
  };
}
