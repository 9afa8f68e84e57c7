import type { NamedCommand } from "../built-in.ts";
import { type Command, commandName, placeOf } from "../commands.ts";
import type { commonOptions } from "../common-options.ts";
import { optionsOf } from "../features.ts";
import { type Field, fieldsOf, isNeeded, shownFlag, type ValueType } from "../input/fields.ts";
import { argumentName, referenceName } from "../input/read-input.ts";
import { selectorField } from "../input/selector.ts";
import { clusterVariantOf } from "../tree/tree.ts";
import { describeField } from "./describe-field.ts";
import { exampleOf } from "./examples.ts";
import { columns, type Row, sections } from "./layout.ts";

const KIND_FLAG: Row = [
  "--kind compose|cluster",
  "Only needed for a cluster app that is deleted, or shares its name with a Compose app",
];

export const COMMON_FLAGS: Readonly<Record<Exclude<keyof typeof commonOptions, "help">, Row>> = {
  output: ["-o, --output FORMAT", "table, wide, json, yaml, name or csv"],
  selector: ["-l, --selector KEY=VALUE", "Select nodes by label, or set a label on a node"],
  file: ["-f, --file FILE", "Read the input from YAML or JSON; - for standard input"],
  watch: ["-w, --watch", "Watch for changes"],
  yes: ["-y, --yes", "Do not ask for confirmation"],
  "no-wait": ["--no-wait", "Do not wait for the work that the command starts"],
  context: ["--context NAME", "Use a mesh other than the current one"],
};

/** The parts of a command's help, which the manual also shows. */
export interface CommandHelp {
  readonly summary: string;
  readonly description: string | undefined;
  readonly usage: string;
  /** The spelling and meaning of each of its own arguments and flags. */
  readonly flags: readonly Row[];
  readonly commonFlags: readonly (keyof typeof COMMON_FLAGS)[];
  readonly example: string;
}

/** The common flags that have an effect on this command. */
export function commonFlagsOf(command: Command): readonly (keyof typeof COMMON_FLAGS)[] {
  const { effect } = command;
  return [
    "output",
    ...(selectorField(fieldsOf(command)) === undefined ? [] : (["selector"] as const)),
    "file",
    effect === "read" ? "watch" : "no-wait",
    ...(effect === "destructive" || ["apps.move", "devices.set"].includes(command.name)
      ? (["yes"] as const)
      : []),
    "context",
  ];
}

/** The usage line of a command, with optional arguments in brackets. */
export function usageOf(definition: Command): string {
  const { flags, positional } = fieldsOf(definition);
  const words = [
    ...positional.map((field) => (field.isRequired ? argumentName(field) : `[${argumentName(field)}]`)),
    ...flags.filter(isNeeded).map(flagText),
    ...(flags.every(isNeeded) ? [] : ["[--FLAG VALUE ...]"]),
  ];
  const target = definition.mediaType === undefined ? [] : ["> FILE"];
  return ["Usage: pictl", commandName(definition.name), ...words, ...target].join(" ");
}

export function commandHelp(command: Command | NamedCommand): string {
  return helpText(describeCommand(command));
}

export function describeCommand(command: Command | NamedCommand): CommandHelp {
  const [place, help] =
    "run" in command
      ? [command, describeBuiltIn(command)]
      : [placeOf(command.name), describeProcedure(command)];
  return clusterVariantOf(place) === undefined ? help : { ...help, flags: [...help.flags, KIND_FLAG] };
}

function describeProcedure(definition: Command): CommandHelp {
  const { description, summary } = definition;
  const { flags, positional } = fieldsOf(definition);
  const lines = [
    ...positional.map((field) => [`${argumentName(field)}, ${flagText(field)}`, field] as const),
    ...flags.map((field) => [flagText(field), field] as const),
  ];
  // Contracts name fields as the API does; the help names their flags.
  const flagOf = new Map([...positional, ...flags].map((field) => [field.path.join("."), shownFlag(field)]));
  const withFlags = (text: string) =>
    text.replaceAll(/`([\w.]+)`/g, (whole, name: string) =>
      flagOf.has(name) ? `--${flagOf.get(name)}` : whole,
    );
  const { negatedFlags = {} } = optionsOf(definition.name);
  return {
    summary,
    description: description && withFlags(description),
    usage: usageOf(definition),
    flags: lines.map(([left, field]) => {
      const negated = negatedFlags[field.flag];
      return negated === undefined
        ? [left, withFlags(describeField(field))]
        : [`--no-${field.flag}`, negated];
    }),
    commonFlags: commonFlagsOf(definition),
    example: exampleOf(definition),
  };
}

function describeBuiltIn({
  description,
  example,
  flags,
  name,
  summary,
  trailing,
  usage,
}: NamedCommand): CommandHelp {
  const rows = Object.entries(flags).map(([flag, { help, short, value }]) => {
    const spelling = `${short === undefined ? "" : `-${short}, `}--${flag} ${value ?? ""}`;
    return [spelling.trimEnd(), help] as const;
  });
  const words = ["Usage: pictl", name, usage, rows.length === 0 ? undefined : "[--FLAG VALUE ...]", trailing];
  return {
    summary,
    description,
    usage: words.filter((word) => word !== undefined).join(" "),
    flags: rows,
    commonFlags: [],
    example: `pictl ${name} ${example}`.trimEnd(),
  };
}

function helpText({ commonFlags, description, example, flags, summary, usage }: CommandHelp): string {
  return sections([
    `${summary}.`,
    description,
    usage,
    columns(flags),
    columns(commonFlags.map((flag) => COMMON_FLAGS[flag])),
    `Example:\n  ${example}`,
  ]);
}

function flagText(field: Field): string {
  return `--${shownFlag(field)}${placeholder(field)}`;
}

const NO_VALUE: Partial<Record<ValueType["kind"], string>> = { number: "|none", duration: "|never" };

function placeholder({ isNullable, isRequired, secret, type }: Field): string {
  if (secret === "asked") return "";
  if (type.kind === "switch") return isRequired ? " yes|no" : "";
  if (secret === "file") return " FILE";
  return ` ${typeText(type)}${isNullable ? (NO_VALUE[type.kind] ?? "") : ""}`;
}

function typeText(type: ValueType): string {
  switch (type.kind) {
    case "number":
      return "N";
    case "duration":
      return "DURATION";
    case "reference":
      return referenceName(type.to);
    case "reservation":
      return "NODE/PIN";
    case "pin value":
      return "high|low|N%,NHz";
    case "choice":
      return type.choices.length <= 4 ? type.choices.join("|") : "NAME";
    case "entries":
      return "NAME=VALUE";
    case "list":
      return `${typeText(type.of)},...`;
    case "object":
      return type.fields
        .map((field, index) => {
          const flag = shownFlag(field);
          const of = field.type;
          if (index > 0) return `[,${flag}=...]`;
          return of.kind === "choice" ? of.choices.join("|") : flag.toUpperCase();
        })
        .join("");
    case "switch":
    case "token":
    case "text":
      return "TEXT";
  }
}
