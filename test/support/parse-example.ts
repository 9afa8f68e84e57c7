import { execFileSync } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { findCommand } from "../../packages/cli/src/tree/find-command.ts";
import { helpText } from "../../peer/src/config/help.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import type { Example } from "./examples.ts";

const { scripts } = JSON.parse(readFileSync(join(repositoryRoot, "package.json"), "utf8")) as {
  readonly scripts: Readonly<Record<string, string>>;
};

/**
 * Checks commands that a test cannot run: their shell syntax, and that our programs have the flags used.
 *
 * @returns the problems found
 */
export function problemsOf({ language, text }: Example): readonly string[] {
  if (language !== "sh") return [];
  try {
    execFileSync("bash", ["-n"], { input: text, stdio: "pipe" });
  } catch (error) {
    return [String(error)];
  }
  const commands = text
    .replaceAll("\\\n", " ")
    .replaceAll(/(^|\s)#.*$/gm, "")
    .split(/\n|&&|\|/);
  return commands.flatMap((command) => {
    const typed = /^\s*pictl ([a-z][\w-]*(?: [a-z][\w-]*)+)/.exec(command)?.[1];
    if (typed !== undefined) return findCommand(typed.split(" ")) ? [] : [`there is no pictl ${typed}`];
    const known = flagsTextOf(command);
    if (known === undefined) return [];
    if (known === null) return [`there is no ${command.trim()}`];
    const flags = [...command.matchAll(/\s--([a-z][a-z-]+)/g)].map(([, flag = ""]) => flag);
    return flags
      .filter((flag) => !known.includes(flag))
      .map((flag) => `${command.trim()}: no flag --${flag}`);
  });
}

/** Text that lists all flags of one of our commands; null if there is no such command, undefined for third-party commands. */
function flagsTextOf(command: string): string | null | undefined {
  const npm = /\bnpm (?:run )?(start|test|(?<=run )[\w:-]+)/.exec(command)?.[1];
  if (npm !== undefined) {
    const program = scripts[npm]?.split(" ").at(-1);
    if (program === undefined) return null;
    const folder = join("scripts", basename(program, ".ts"));
    return [program, ...globSync(`${folder}/*.ts`, { cwd: repositoryRoot })]
      .filter((file) => existsSync(join(repositoryRoot, file)))
      .map((file) => readFileSync(join(repositoryRoot, file), "utf8"))
      .join("\n");
  }
  if (/\binstall\.sh\b|\| sudo sh\b/.test(command)) {
    return readFileSync(join(repositoryRoot, "packaging/files/usr/lib/pi-controller/install.sh"), "utf8");
  }
  return /\bsudo pi-controller\b/.test(command) ? `${helpText()} status leave recover` : undefined;
}
