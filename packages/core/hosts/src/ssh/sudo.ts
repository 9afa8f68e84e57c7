import { MeshError } from "@pi-controller/schema";
import { NOT_FOUND_EXIT_CODE, type ProgramResult } from "../root-access.ts";
import { frame, posixCommandLine } from "./command-line.ts";
import { accountProblem, quoteRemote } from "./remote-text.ts";
import type { Input, RemoteRunOptions, SshConnection } from "./ssh-connection.ts";

export type RunAsRoot = (words: readonly string[], options: RemoteRunOptions) => Promise<ProgramResult>;

/** How sudo has to be called on one machine. */
interface SudoMode {
  /** Undefined if sudo asks for none. */
  readonly password: string | undefined;
  readonly needsTerminal: boolean;
}

/** Prints `root` for root. Other users get sudo's answer to a command without a password. */
const PROBE = 'if [ "$(id -u)" = 0 ]; then echo root; else LC_ALL=C sudo -k -n -- sh -c true; fi';
/**
 * Runs the command line `$1` with a controlling terminal, for sudo's `requiretty`. Input and output bypass that
 * terminal, unlike with `ssh -t`, which would alter binary data and echo the password.
 */
const WITH_TERMINAL =
  'SHELL=/bin/sh script -qec "$1 <&3 >&4 2>&5" /dev/null 3<&0 4>&1 5>&2 </dev/null >/dev/null';

const NEEDS_TERMINAL = /must have a tty/;
const NEEDS_PASSWORD = /password is required|interactive authentication is required/;
const WRONG_PASSWORD = /incorrect password|Sorry, try again|Authentication failed/i;
const NOT_ALLOWED = /not in the sudoers|not allowed to (execute|run)|may not run sudo|afraid I can't do that/;

/**
 * Finds out how the user becomes root: by being root, or through sudo with or without a password.
 *
 * @param password for sudo; empty if none was given
 * @throws MeshError PERMISSION_DENIED; FAILED_PRECONDITION when sudo is missing or the account cannot run commands
 */
export async function becomeRoot(connection: SshConnection, password: string): Promise<RunAsRoot> {
  const probe = ["sh", "-c", PROBE];
  let answer = await connection.run(probe, { name: "sudo" });
  if (answer.stdout === "root\n") return (words, options) => connection.run(words, options);
  if (answer.exitCode === NOT_FOUND_EXIT_CODE) {
    const message = `sudo is not installed on the machine: install it and allow ${connection.account} to use it, or log in as root`;
    throw new MeshError("FAILED_PRECONDITION", message);
  }
  const needsTerminal = NEEDS_TERMINAL.test(answer.stderr);
  if (needsTerminal) answer = await connection.run(withTerminal(probe), { name: "sudo" });
  if (answer.exitCode === 0) return sudo(connection, { password: undefined, needsTerminal });
  if (password === "") throw refusal(connection, answer, password);
  const run = sudo(connection, { password, needsTerminal });
  await run(["true"], { name: "sudo" });
  return run;
}

function sudo(connection: SshConnection, { password, needsTerminal }: SudoMode): RunAsRoot {
  // With -k sudo asks every time, so the password can never end up as the program's input.
  const flags = password === undefined ? ["-n"] : ["-k", "-S", "-p", ""];
  return async (words, { input = [], ...options }) => {
    const framed = frame(words);
    // The C locale makes sudo's messages recognizable.
    const command = ["env", "LC_ALL=C", "sudo", ...flags, "--", ...framed.words];
    const result = await connection.run(needsTerminal ? withTerminal(command) : command, {
      ...options,
      input: withPassword(password, input),
    });
    const own = framed.unframe(result);
    if (own === undefined) throw refusal(connection, result, password ?? "");
    return own;
  };
}

function withTerminal(words: readonly string[]): string[] {
  return ["sh", "-c", WITH_TERMINAL, "sh", posixCommandLine(words)];
}

async function* withPassword(password: string | undefined, input: Input): AsyncGenerator<Uint8Array> {
  if (password !== undefined) yield Buffer.from(`${password}\n`);
  yield* input;
}

function refusal(connection: SshConnection, result: ProgramResult, password: string): MeshError {
  const { account } = connection;
  const output = `${result.stdout}\n${result.stderr}`;
  const said = connection.quote(quoteRemote(output, [password])) || `exit code ${result.exitCode}`;
  const causes: readonly (readonly [RegExp, string])[] = [
    [NOT_ALLOWED, `${account} is not allowed to use sudo: add the user to the group sudo, or log in as root`],
    [WRONG_PASSWORD, `sudo rejected the password of ${account}`],
    [NEEDS_PASSWORD, `sudo asks ${account} for a password: enter it as well`],
  ];
  const cause = accountProblem(output, account) ?? causes.find(([pattern]) => pattern.test(output))?.[1];
  return new MeshError("PERMISSION_DENIED", cause ?? `sudo failed for ${account}: ${said}`);
}
