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
import { type Place, placeIn } from "./commands.ts";
import { completionScript, shells } from "./completion/scripts.ts";
import { features } from "./features.ts";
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
  "account get": whoamiCommand,
  "account recover": recoverCommand,
  apply: applyCommand,
  "apps exec": appExecCommand,
  "apps run": appRunCommand,
  "apps shell": appShellCommand,
  "backups restore": restoreCommand,
  completion: completionCommand,
  contexts: contextsCommand,
  export: exportCommand,
  login: loginCommand,
  logout: logoutCommand,
  mcp: mcpCommand,
  "nodes discover": discoverCommand,
  "pins pigpiod": pigpiodCommand,
  "rules to-block": toBlockCommand,
  "security keys replace": replaceKeysCommand,
  setup: setupCommand,
  status: statusCommand,
  "updates status": updatesStatusCommand,
  version: versionCommand,
};

export type NamedCommand = CustomCommand & Place;

/** All hand-written commands: pictl's own, and those of the features. */
export const builtInCommands: readonly NamedCommand[] = [
  ...Object.entries(ownCommands).map(([name, command]) => ({ ...command, name })),
  ...features.flatMap((feature) =>
    Object.entries(feature.customCommands ?? {}).map(([name, command]) => ({
      ...command,
      ...placeIn(feature, name),
    })),
  ),
];
