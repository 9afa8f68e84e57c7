import type { BuiltIn } from "./built-in/definition.ts";
import { type Command, nounOf, nouns, proceduresOf, verbOf } from "./commands.ts";
import { type Field, fieldsOf, isNeeded, type ValueType } from "./input/fields.ts";
import { argumentName, referenceName } from "./input/read-input.ts";

const COMMON = `  --FLAG no             the opposite of a flag that is typed without a value
  -o, --output FORMAT   table, wide, json, yaml or name
  -f, --file FILE       fields of the input as YAML or JSON; - for standard input
  -w, --watch           go on showing what changes
  -y, --yes             do not ask before something is destroyed
  --no-wait             do not wait until an operation has ended
  --context NAME        another mesh than the current one
`;

export function generalHelp(): string {
  const width = Math.max(...nouns().map((noun) => noun.length)) + 2;
  const lines = nouns().map(
    (noun) =>
      `  ${noun.padEnd(width)}${proceduresOf(noun)
        .map(({ name }) => verbOf(name))
        .join(", ")}`,
  );
  return `pictl drives a mesh of Pi-Controller from a terminal.

Usage: pictl NOUN VERB [ARGUMENT ...] [--FLAG VALUE ...]
       pictl get NOUN [NAME]
       pictl NOUN --FLAG ...   the same as get, as in: pictl events --watch
       pictl NOUN VERB --help

  discover          list the nodes on your network
  login [ADDRESS]   log in to a mesh; without an address, to that of this machine or one on your network
  logout            forget the login
  logs [NODE ...]   show the logs of nodes; -f goes on with what comes
  doctor NODE       check a node, and show how to fix each problem
  restore           make a mesh of a backup, on a new node
  contexts [NAME]   list the meshes that you are logged in to, or choose one
  completion SHELL  print the completion for bash, zsh or fish

${lines.join("\n")}

${COMMON}`;
}

export function nounHelp(noun: string): string {
  const all = proceduresOf(noun);
  const width = Math.max(...all.map(({ name }) => verbOf(name).length)) + 2;
  return `${all.map(({ name, summary }) => `  ${verbOf(name).padEnd(width)}${summary}`).join("\n")}\n`;
}

/** One line: what a command takes, in brackets what may be left out. */
export function usageOf(definition: Command): string {
  const { flags, positional } = fieldsOf(definition);
  const words = [
    ...positional.map((field) => (field.isRequired ? argumentName(field) : `[${argumentName(field)}]`)),
    ...flags.filter(isNeeded).map(flagText),
    ...(flags.every(isNeeded) ? [] : ["[--FLAG VALUE ...]"]),
  ];
  const target = definition.mediaType === undefined ? [] : ["> FILE"];
  return ["Usage: pictl", nounOf(definition.name), verbOf(definition.name), ...words, ...target].join(" ");
}

export function procedureHelp(definition: Command): string {
  const { description, summary } = definition;
  const { flags, positional } = fieldsOf(definition);
  const lines = [
    ...positional.map((field) => [`${argumentName(field)}, ${flagText(field)}`, field] as const),
    ...flags.map((field) => [flagText(field), field] as const),
  ];
  const width = Math.min(36, Math.max(0, ...lines.map(([left]) => left.length)));
  const described = lines.map(([left, field]) => `  ${left.padEnd(width)}  ${helpOf(field)}`.trimEnd());
  // Definitions speak of fields as programs know them.
  const flagOf = new Map([...positional, ...flags].map(({ flag, path }) => [path.join("."), flag]));
  const withFlags = (text: string) =>
    text.replaceAll(/`([\w.]+)`/g, (whole, name: string) =>
      flagOf.has(name) ? `--${flagOf.get(name)}` : whole,
    );
  return [
    `${summary}.`,
    ...(description === undefined ? [] : [withFlags(description)]),
    usageOf(definition),
    ...(described.length === 0 ? [] : [described.join("\n")]),
    COMMON,
  ].join("\n\n");
}

export function builtInHelp(name: string, { description, example, flags, summary, usage }: BuiltIn): string {
  const rows = Object.entries(flags).map(([flag, { help, short, value }]) => {
    const spelling = `${short === undefined ? "" : `-${short}, `}--${flag} ${value ?? ""}`;
    return [spelling.trimEnd(), help] as const;
  });
  const words = ["Usage: pictl", name, usage, rows.length === 0 ? undefined : "[--FLAG VALUE ...]"];
  return sections([
    `${summary}.`,
    description,
    words.filter((word) => word !== undefined).join(" "),
    columns(rows),
    `Example:\n  pictl ${name} ${example}`.trimEnd(),
  ]);
}

function sections(parts: readonly (string | undefined)[]): string {
  return `${parts.filter((part) => part !== undefined && part !== "").join("\n\n")}\n`;
}

function columns(rows: readonly (readonly [string, string])[]): string {
  const width = Math.min(36, Math.max(0, ...rows.map(([left]) => left.length)));
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`.trimEnd()).join("\n");
}

function flagText(field: Field): string {
  return `--${field.flag}${placeholder(field)}`;
}

function placeholder({ isNullable, isRequired, secret, type }: Field): string {
  if (secret === "asked") return "";
  if (type.kind === "switch") return isRequired ? " yes|no" : "";
  if (secret === "file") return " FILE";
  return ` ${typeText(type)}${isNullable && type.kind === "number" ? "|none" : ""}`;
}

function typeText(type: ValueType): string {
  switch (type.kind) {
    case "number":
      return "N";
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
        .map(({ flag, type: of }, index) => {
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

function helpOf({ help, secret, type }: Field): string {
  const isLong = type.kind === "choice" && type.choices.length > 4;
  const choices = isLong ? `one of ${type.choices.join(", ")}` : "";
  const asked = secret === "asked" ? "asked for on the terminal" : "";
  return [help, choices, asked].filter((part) => part !== "").join("; ");
}
