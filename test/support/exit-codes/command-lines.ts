// A command line for every command of pictl, made from the example in its help, and a way to run it in this process.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Command, type Place as CommandPlace, commands, placeOf } from "@pi-controller/cli/commands";
import { SAMPLE_ULID } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { builtInCommands } from "../../../packages/cli/src/built-in.ts";
import { exampleOf } from "../../../packages/cli/src/help/examples.ts";
import { run } from "../../../packages/cli/src/run.ts";
import { allCommands, commandNamed } from "../../../packages/cli/src/tree/tree.ts";

export interface CommandLine {
  /** Such as `pins set`; with `--kind cluster` if a command for Compose apps has the same name. */
  readonly name: string;
  readonly args: string;
  /** Undefined for a hand-written command, unless it replaces a generated one. */
  readonly procedure: Command | undefined;
  readonly hasJson: boolean;
}

const KEY = "A".repeat(43);
/** For examples that need a shell, have a placeholder or an unusual name, or never end. `URL` stands for the node under test. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  "account client-certificates create": "mona sensor --expires-in 365d --file certificate.yaml",
  "account recover": "URL",
  "apps files": "wiki saved.d",
  "apps logs": "wiki",
  "apps plan": "compose.yaml --name wiki",
  "apps up": "compose.yaml --name wiki --node kitchen",
  "backups restore": "home.age --node URL",
  "clusters templates get": "mine",
  "clusters workloads logs": "home default web",
  "devices sensors scan": "kitchen",
  "jobs files download": `kitchen ${SAMPLE_ULID} result`,
  "jobs files list": `kitchen ${SAMPLE_ULID}`,
  "jobs files upload": "input.tar",
  "jobs logs": "nightly-backup",
  "jobs output": `nightly-backup ${SAMPLE_ULID}`,
  login: "URL --user admin",
  logs: "kitchen",
  "mesh locks run": "deploy -- /bin/true",
  "nodes pending approve": "stranger ABCDE-FGHJK-MNPQR-STVWX",
  "nodes pending approve-with-login": "stranger pi",
  "pins pigpiod": "kitchen --pins 17 --port 0",
  "security firewall try": "--nodes kitchen",
  "security keys replace": "--dry-run",
  "security keys start": `${SAMPLE_ULID} kitchen`,
  "security signatures renew": "--unverified",
  "session create-failover-pass": KEY,
  setup: "--node URL",
  "terminals close": `kitchen ${SAMPLE_ULID} ${KEY}`,
  "terminals open": "kitchen 80 24",
  "terminals read": `kitchen ${SAMPLE_ULID} ${KEY} 0`,
  "terminals send": `kitchen ${SAMPLE_ULID} ${KEY} 0 AAAA`,
  "updates k3s confirm": `v1.37.2+k3s1 ${"a".repeat(64)}`,
  // Their examples name k3s-arm64, which `withFile` would turn into a path.
  "updates k3s history": "v1.37.2+k3s1 k3s",
  "updates k3s undo": "v1.37.2+k3s1 k3s",
  "views tablets delete": "wall",
  "views tablets pair": "wall hall 7K2M-9QXD",
};

const FILES: Readonly<Record<string, string>> = {
  "certificate.yaml": "request: sample\n",
  "compose.yaml": "services:\n  web:\n    image: localhost/sample\n",
  "home.yaml": "timeZone: Europe/Berlin\n",
  "request.yaml": "while: { device: tank, below: 300 }\nblock: [pump]\n",
};

function lineOf(name: string): CommandLine {
  const procedure = commands.find((each) => nameOf(placeOf(each.name)) === name);
  const own = builtInCommands.find((each) => nameOf(each) === name);
  const example =
    own?.example ??
    (procedure ? exampleOf(procedure).slice(`pictl ${placeOf(procedure.name).name}`.length) : "");
  const args = ARGUMENTS[name] ?? example.replace(/>.*|--dry-run/, "").trim();
  const hasJson = own
    ? own.flags["output"] !== undefined && name !== "run"
    : procedure?.mediaType === undefined;
  return { name, args, procedure, hasJson };
}

function nameOf({ isForClusterApps, name }: CommandPlace): string {
  return isForClusterApps && !commandNamed(name)?.isForClusterApps ? `${name} --kind cluster` : name;
}

export const commandLines: readonly CommandLine[] = [...new Set(allCommands.map(nameOf))]
  .toSorted()
  .map(lineOf);

export interface Outcome {
  readonly code: number | "never ended";
  readonly stderr: string;
}

export interface Place {
  /** For saved logins, and the files that examples name. */
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
}

const END_WITHIN_MS = 40_000;

/** Runs a command on a terminal whose user agrees to everything. */
export async function pictl(
  { args, name }: Pick<CommandLine, "args" | "name">,
  { directory, env }: Place,
): Promise<Outcome> {
  const words = (`${name} ${args}`.match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) =>
    word === "URL" ? String(env["PICTL_URL"]) : withFile(word.replace(/^["']|["']$/g, ""), directory),
  );
  const { notes, terminal } = testTerminal({
    ask: async (question) => (/code/i.test(question) ? "123456" : "yes"),
    askSecret: async () => "a long new password",
    columns: name.endsWith("shell") ? 80 : undefined,
  });
  const own = { PICTL_CONFIG: join(directory, "config.json"), PICTL_SOCKET: join(directory, "no.sock") };
  const overdue = Promise.withResolvers<"never ended">();
  const timer = setTimeout(() => overdue.resolve("never ended"), END_WITHIN_MS);
  const code = await Promise.race([run(words, { terminal, env: { ...own, ...env } }), overdue.promise]);
  clearTimeout(timer);
  return { code, stderr: notes.join("") };
}

/** If the word names a file, creates that file and returns its path. */
function withFile(word: string, directory: string): string {
  const path = join(directory, word);
  if (word.endsWith(".d")) return path;
  if (!/\.(age|deb|tar|yaml)$|^k3s-arm64$/.test(word)) return word;
  writeFileSync(path, FILES[word] ?? "name: sample\n");
  return path;
}

/** @returns a line for the test's report, unless the code is among the expected ones */
export function mismatch(what: string, { code, stderr }: Outcome, expected: readonly number[]): string[] {
  const isRight = expected.some((each) => each === code) && !/Unexpected (error|response)/.test(stderr);
  return isRight ? [] : [`${what} gave ${code}: ${stderr.trim().slice(0, 160)}`];
}
