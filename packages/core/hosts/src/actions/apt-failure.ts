// Turns the output of apt and dpkg, in the C locale, into a message that names the cause of their failure.

import { MeshError } from "@pi-controller/schema";
import type { RootAccess, RunOptions } from "../root-access.ts";

interface Cause {
  readonly pattern: RegExp;
  readonly explanation: string;
}

/**
 * The first match wins, so a cause comes before the errors that follow from it: a full disk also breaks signature checks.
 * apt 2 checks signatures with gpgv and apt 3 with sqv, so those failures have two wordings.
 */
const CAUSES: readonly Cause[] = [
  {
    pattern: /No space left on device|enough free space|Disk quota exceeded/,
    explanation: "the disk is full. Free some space",
  },
  {
    pattern: /Read-only file system/,
    explanation: "the file system is read-only",
  },
  {
    pattern: /Could not get lock|lock was locked by|is locked by another process/,
    explanation: "another program is using the package manager. Try again when it has finished",
  },
  {
    pattern: /dpkg was interrupted/,
    explanation: "an earlier installation was interrupted. Run: sudo dpkg --configure -a",
  },
  {
    pattern: /Temporary failure resolving|Could not resolve '|Something wicked happened resolving/,
    explanation: "the name of a package source cannot be resolved. Check the network connection and DNS",
  },
  {
    pattern: /Release file .* is not valid yet|certificate chain uses not yet valid|Not live until/,
    explanation: "the machine's clock is behind. Set the time",
  },
  {
    pattern: /Release file .* is expired/,
    explanation: "a package source is out of date, or the machine's clock is ahead",
  },
  {
    pattern: /NO_PUBKEY|Missing key [0-9A-F]+/,
    explanation: "the signing key of a package source is not installed",
  },
  {
    pattern: /EXPKEYSIG|KEYEXPIRED|Expired on \d/,
    explanation: "the signing key of a package source has expired. Install its current key",
  },
  {
    // Since February 2026, apt 3 refuses keys that are signed with SHA-1.
    pattern: /Policy rejected|is not considered secure/,
    explanation:
      "the signing key of a package source is no longer considered secure. Install its current key",
  },
  {
    pattern: /Certificate verification failed/,
    explanation:
      "the TLS certificate of a package source is not trusted. Check the clock and ca-certificates",
  },
  {
    pattern: /Clearsigned file isn't valid/,
    explanation: "a package source sent something other than a package list. The network may require a login",
  },
  {
    pattern: /Could not connect to .*(?:Connection refused|timed out|No route to host)/,
    explanation: "a package source is not responding",
  },
  {
    // After the one above: without IPv6, apt also prints this for each IPv6 address of a source that is down.
    pattern: /Network is unreachable/,
    explanation: "the machine has no route to a package source. Check its network connection",
  },
  {
    pattern: /(?:does not have|no longer has) a Release file/,
    explanation: "a package source does not have this release. Check the sources in /etc/apt",
  },
  {
    pattern: /Hash Sum mismatch|File has unexpected size/,
    explanation: "a download does not match the package list. Run sudo apt update, and try again",
  },
  {
    pattern: /Failed to fetch .* 404 /,
    explanation: "a package source does not have a listed file. Run sudo apt update, and try again",
  },
  {
    pattern: /Held packages were changed/,
    explanation: "a package that would change is on hold. See apt-mark showhold",
  },
  {
    // apt says "held broken packages" for any unmet dependency, whether or not a package is on hold.
    pattern: /unmet dependencies|dependency problems/i,
    explanation: "dependencies cannot be met",
  },
];

/** An error line with the indented lines that continue it. A failed maintainer script says why on the line before. */
const ERROR =
  /^(?:E: |Err:|(?!Setting up ).*\ndpkg: error processing .*(?=\n.*script subprocess)|dpkg(?:-deb)?: (?:error|unrecoverable|dependency)|.*unmet dependencies:$).*(?:\n[ \t].*)*/gm;
const URL_CREDENTIALS = /(?<=:\/\/)[^\s/]+@/g;
/** Leaves room for the context in an operation's problem, which has at most 1,000 characters. */
const MAX_QUOTE_LENGTH = 550;
const LAST_LINES = 3;

/**
 * Explains a failure of apt or dpkg on one line.
 *
 * @param summary what failed, as the start of a sentence
 * @param output the program's standard output and standard error
 * @returns the summary, the cause if it is a known one, and the program's error message for it, or else all of them, without credentials
 */
export function explainAptFailure(summary: string, output: string): string {
  // dpkg runs in apt's terminal, which ends lines with CR LF.
  const text = output
    .replaceAll(/\r+\n?/g, "\n")
    .replaceAll(URL_CREDENTIALS, "")
    .trim();
  const errors = text.match(ERROR) ?? text.split("\n").slice(-LAST_LINES);
  const cause = CAUSES.find(({ pattern }) => errors.some((error) => pattern.test(error)));
  // apt repeats a cause for every source and file.
  const shown = errors.find((error) => cause?.pattern.test(error)) ?? errors.join(" ");
  const quote = shown.replaceAll(/\s+/g, " ");
  const shortened = quote.length > MAX_QUOTE_LENGTH ? `${quote.slice(0, MAX_QUOTE_LENGTH)}…` : quote;
  const explained = cause === undefined ? summary : `${summary}: ${cause.explanation}`;
  return quote === "" ? explained : `${explained}. The package manager said: ${shortened}`;
}

/**
 * Runs apt-get or dpkg.
 *
 * @throws MeshError FAILED_PRECONDITION with the cause, if the program fails
 */
export async function runApt(
  access: Pick<RootAccess, "run">,
  program: "apt-get" | "dpkg",
  args: readonly string[],
  options?: RunOptions,
): Promise<void> {
  const { exitCode, stdout, stderr } = await access.run(program, args, options);
  if (exitCode === 0) return;
  const summary = `${program} ${args[0] ?? ""} failed on this machine`;
  const output = `${stdout}\n${stderr}`.trim() || `exit code ${exitCode}`;
  throw new MeshError("FAILED_PRECONDITION", explainAptFailure(summary, output));
}
