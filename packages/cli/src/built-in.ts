import { type BuiltIn, readArguments } from "./built-in/definition.ts";
import { doctorCommand } from "./built-in/doctor.ts";
import { contextsCommand, discoverCommand, loginCommand, logoutCommand } from "./built-in/logins.ts";
import { restoreCommand } from "./built-in/restore.ts";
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
  ["restore", restoreCommand],
]);

export function builtInNames(): readonly string[] {
  return [...builtIns.keys()];
}

/** @returns undefined when there is no built-in command of that name */
export function builtIn(name = ""): BuiltIn | undefined {
  return builtIns.get(name);
}
