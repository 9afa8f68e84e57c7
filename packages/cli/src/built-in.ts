import { type BuiltIn, readArguments } from "./built-in/definition.ts";
import { doctorCommand } from "./built-in/doctor.ts";
import { contextsCommand, discoverCommand, loginCommand, logoutCommand } from "./built-in/logins.ts";
import { statusCommand, topCommand, versionCommand, whoamiCommand } from "./built-in/overview.ts";
import { readPinCommand, togglePinCommand } from "./built-in/pins.ts";
import { restoreCommand } from "./built-in/restore.ts";
import { findNoun } from "./commands.ts";
import { completionScript, shells } from "./completion/scripts.ts";
import { logsCommand } from "./logs/logs-command.ts";

const completionCommand: BuiltIn = {
  summary: "Print the completion script for a shell",
  usage: shells.join("|"),
  flags: {},
  example: "bash > ~/.local/share/bash-completion/completions/pictl",
  complete: async () => shells,
  run: async (args, { terminal }) => terminal.print(completionScript(readArguments(args, {}).words[0])),
};

const builtIns: ReadonlyMap<string, BuiltIn> = new Map([
  ["completion", completionCommand],
  ["contexts", contextsCommand],
  ["discover", discoverCommand],
  ["doctor", doctorCommand],
  ["login", loginCommand],
  ["logout", logoutCommand],
  ["logs", logsCommand],
  ["pins read", readPinCommand],
  ["pins toggle", togglePinCommand],
  ["restore", restoreCommand],
  ["status", statusCommand],
  ["top", topCommand],
  ["version", versionCommand],
  ["whoami", whoamiCommand],
]);

export function builtInNames(): readonly string[] {
  return [...builtIns.keys()];
}

/** Finds a built-in command by the first words of a command line. Its `name` has one word, or two as in `pins read`. */
export function builtIn(first = "", second = ""): (BuiltIn & { readonly name: string }) | undefined {
  const name = builtIns.has(first) ? first : `${findNoun(first)} ${second}`;
  const command = builtIns.get(name);
  return command && { ...command, name };
}
