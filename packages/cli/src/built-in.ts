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
import { updatesStatusCommand } from "./built-in/update-status.ts";
import { customCommandOwners } from "./command-index.ts";
import { findNoun } from "./commands.ts";
import { completionScript, shells } from "./completion/scripts.ts";
import { findFeatureCommand } from "./features.ts";
import { pigpiodCommand } from "./pigpiod/command.ts";

const completionCommand: CustomCommand = {
  summary: "Print the completion script for a shell",
  usage: shells.join("|"),
  flags: {},
  example: "bash > ~/.local/share/bash-completion/completions/pictl",
  complete: async () => shells,
  run: async (args, { terminal }) => terminal.print(completionScript(readArguments(args, {}).words[0])),
};

/** Functions, so that the bundle evaluates only the command that runs. */
const ownCommands: Readonly<Record<string, () => CustomCommand>> = {
  apply: () => applyCommand,
  "apps exec": () => appExecCommand,
  "apps run": () => appRunCommand,
  "apps shell": () => appShellCommand,
  completion: () => completionCommand,
  contexts: () => contextsCommand,
  discover: () => discoverCommand,
  export: () => exportCommand,
  "keys replace": () => replaceKeysCommand,
  login: () => loginCommand,
  logout: () => logoutCommand,
  mcp: () => mcpCommand,
  pigpiod: () => pigpiodCommand,
  recover: () => recoverCommand,
  restore: () => restoreCommand,
  "rules to-block": () => toBlockCommand,
  setup: () => setupCommand,
  status: () => statusCommand,
  "updates status": () => updatesStatusCommand,
  version: () => versionCommand,
  whoami: () => whoamiCommand,
};

/** A hand-written command with its declared name, which has one word, or two as in `pins read`. */
export type NamedCommand = CustomCommand & { readonly name: string };

/** The declared names of all hand-written commands: pictl's own, and those of the features. */
export function builtInNames(): readonly string[] {
  return [...Object.keys(ownCommands), ...customCommandOwners.map(([name]) => name)].toSorted();
}

/** Finds a hand-written command by the first words of its declared name. */
export function builtIn(first = "", second = ""): NamedCommand | undefined {
  return named(first) ?? named(`${findNoun(first)} ${second}`);
}

function named(name: string): NamedCommand | undefined {
  const command = Object.hasOwn(ownCommands, name) ? ownCommands[name]?.() : findFeatureCommand(name);
  return command && { ...command, name };
}
