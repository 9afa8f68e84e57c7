import { type CustomCommand, readArguments } from "@pi-controller/cli-kit";
import { appExecCommand, appRunCommand } from "./built-in/app-commands.ts";
import { appShellCommand } from "./built-in/app-shell.ts";
import { applyCommand, exportCommand } from "./built-in/home.ts";
import { contextsCommand, discoverCommand, loginCommand, logoutCommand } from "./built-in/logins.ts";
import { mcpCommand } from "./built-in/mcp.ts";
import { statusCommand, versionCommand, whoamiCommand } from "./built-in/overview.ts";
import { recoverCommand } from "./built-in/recover.ts";
import { replaceKeysCommand } from "./built-in/replace-keys.ts";
import { restoreCommand } from "./built-in/restore.ts";
import { toBlockCommand } from "./built-in/rule-to-block.ts";
import { setupCommand } from "./built-in/setup.ts";
import { findNoun } from "./commands.ts";
import { completionScript, shells } from "./completion/scripts.ts";
import { featureCommands } from "./features.ts";
import { pigpiodCommand } from "./pigpiod/command.ts";

const completionCommand: CustomCommand = {
  summary: "Print the completion script for a shell",
  usage: shells.join("|"),
  flags: {},
  example: "bash > ~/.local/share/bash-completion/completions/pictl",
  complete: async () => shells,
  run: async (args, { terminal }) => terminal.print(completionScript(readArguments(args, {}).words[0])),
};

const ownCommands: Readonly<Record<string, CustomCommand>> = {
  apply: applyCommand,
  "apps exec": appExecCommand,
  "apps run": appRunCommand,
  "apps shell": appShellCommand,
  completion: completionCommand,
  contexts: contextsCommand,
  discover: discoverCommand,
  export: exportCommand,
  "keys replace": replaceKeysCommand,
  login: loginCommand,
  logout: logoutCommand,
  mcp: mcpCommand,
  pigpiod: pigpiodCommand,
  recover: recoverCommand,
  restore: restoreCommand,
  "rules to-block": toBlockCommand,
  setup: setupCommand,
  status: statusCommand,
  version: versionCommand,
  whoami: whoamiCommand,
};

/** All hand-written commands: pictl's own, and those of the features. */
const builtIns: ReadonlyMap<string, CustomCommand> = new Map([
  ...Object.entries(ownCommands),
  ...featureCommands,
]);

export function builtInNames(): readonly string[] {
  return [...builtIns.keys()].toSorted();
}

/** Finds a built-in command by the first words of a command line. Its `name` has one word, or two as in `pins read`. */
export function builtIn(first = "", second = ""): (CustomCommand & { readonly name: string }) | undefined {
  const name = builtIns.has(first) ? first : `${findNoun(first)} ${second}`;
  const command = builtIns.get(name);
  return command && { ...command, name };
}
