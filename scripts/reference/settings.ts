// The page of all settings of a peer.
import { manifests } from "../../packages/catalog/src/manifests.ts";
import type { Manifest, SettingDefinition } from "../../packages/core/schema/src/index.ts";
import { commandFlags } from "../../peer/src/config/arguments.ts";
import { variableOf } from "../../peer/src/config/config.ts";
import { DEFAULT_CONFIG_FILE } from "../../peer/src/config/config-file.ts";
import { flagOf } from "../../peer/src/config/help.ts";
import { settingDefinitions } from "../../peer/src/config/settings.ts";
import { capitalized, code, codeList, page, prose, section, table, titleOf } from "./markdown.ts";

const INTRODUCTION = `Every setting of a peer. You can give each as a flag of \`pi-controller\`, as an environment variable, or as a key in
\`${DEFAULT_CONFIG_FILE}\`. Flags override the environment, which overrides the file. [Settings](settings.md) explains the most used ones.

A setting without a value in the first column is a switch: \`--no-NAME\` turns it off, and a variable or key takes \`yes\` or \`no\`.
For a list, repeat the flag or separate the values with commas.`;

/** These defaults depend on the machine, and the page must not. */
const COMPUTED_DEFAULTS: Readonly<Record<string, string>> = {
  "data-dir": "`/var/lib/pi-controller` for root, otherwise `~/.local/share/pi-controller`",
  name: "the host name",
};

export function settingsPage(): string {
  const features = Object.entries<Manifest>(manifests).flatMap(([name, { settings }]) =>
    settings === undefined ? [] : [{ title: titleOf(name), settings }],
  );
  const general = settingDefinitions.filter(
    (each) => !features.some(({ settings }) => settings.includes(each)),
  );
  const otherFlags = commandFlags.map((each) => [
    code(`--${each.flag}${"placeholder" in each ? ` ${each.placeholder}` : ""}`),
    prose(capitalized(each.help)),
  ]);
  return page(
    "All settings",
    INTRODUCTION,
    ...[{ title: "General", settings: general }, ...features].map(({ settings, title }) =>
      section(
        title,
        table(["flag", "environment variable", "file key", "default", "meaning"], settings.map(rowOf)),
      ),
    ),
    section(
      "Flags that are not settings",
      table(["flag", "meaning"], otherFlags),
      `The variable ${code(variableOf("config"))} can name the file instead of \`--config\`.`,
    ),
  );
}

function rowOf(setting: SettingDefinition): readonly string[] {
  const { help, key, list } = setting;
  const meaning = prose(list === true ? `${help}. Takes a list` : help);
  return [code(flagOf(setting)), code(variableOf(key)), code(key), defaultOf(setting), meaning];
}

function defaultOf({ defaultValue, key }: SettingDefinition): string {
  if (typeof defaultValue === "boolean") return defaultValue ? "on" : "off";
  const values = [defaultValue].flat().map(String);
  return COMPUTED_DEFAULTS[key] ?? codeList(values.filter((value) => value !== ""));
}
