import type { SettingDefinition } from "@pi-controller/schema";
import { commandFlags } from "./arguments.ts";
import { DEFAULT_CONFIG_FILE } from "./config-file.ts";
import { settingDefinitions } from "./settings.ts";

/** The text of `--help`. */
export function helpText(): string {
  const rows = [
    ...settingDefinitions.map((definition) => ({ flag: flagOf(definition), help: helpOf(definition) })),
    ...commandFlags.map((command) => ({
      flag: `--${command.flag}${"placeholder" in command ? ` ${command.placeholder}` : ""}`,
      help: command.help,
    })),
  ];
  const width = Math.max(...rows.map(({ flag }) => flag.length));
  return `Runs a Pi-Controller peer on this machine.

Usage: pi-controller [flags]
       pi-controller status [flags]
       pi-controller doctor [--jumper PIN,PIN] [--report [FILE]] [flags]
       sudo pi-controller recover [flags]
       sudo pi-controller go-back [flags]
       sudo pi-controller allow-apps [--off]

  status  show the state of the peer on this machine: its address, mesh, set-up code and problems
  doctor  check this machine and show how to fix each problem. --jumper also drives and tests two pins that are
          connected by a jumper wire, and --report writes the results to a file for a bug report
  recover show a one-time code which, together with the emergency kit, resets an admin's forgotten password
  go-back return the stopped peer's data to the moment before its last migration, for the earlier version to start on
  allow-apps
          let the mesh's admins deploy Compose apps on this machine, and install what they need

${rows.map(({ flag, help }) => `  ${flag.padEnd(width)}  ${help}`).join("\n")}

You can also set every flag in a YAML file (--config, or ${DEFAULT_CONFIG_FILE}), without the leading dashes, or in\nthe environment, such as PI_CONTROLLER_DATA_DIR for --data-dir. Separate lists with commas. Flags override the environment,\nwhich overrides the file.\n\nSIGTERM stops the peer gracefully, a second SIGTERM immediately.
`;
}

export function flagOf({ key, placeholder }: SettingDefinition): string {
  return placeholder === undefined ? `--${key}` : `--${key} ${placeholder}`;
}

function helpOf({ help, defaultValue, list }: SettingDefinition): string {
  const values = Array.isArray(defaultValue) ? defaultValue.map(String) : [String(defaultValue)];
  const shown = typeof defaultValue === "boolean" ? "" : values.filter((value) => value !== "").join(",");
  return [help, shown === "" ? "" : `(default ${shown})`, list ? "[repeatable]" : ""]
    .filter(Boolean)
    .join(" ");
}
