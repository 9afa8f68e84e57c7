// Reads as much of systemd's unit files as K3s' installers use: see systemd.syntax(7), and "Command lines" in systemd.service(5).

type Variables = Readonly<Record<string, string>>;

/**
 * The values of one setting, in the order of their assignments. An empty assignment discards the earlier ones.
 *
 * @param unit a unit file, followed by its drop-ins
 */
export function unitSetting(unit: string, name: string): readonly string[] {
  const lines = unit
    .replaceAll("\r\n", "\n")
    .replaceAll(/^[ \t]*[#;].*\n?/gm, "")
    .replaceAll("\\\n", " ");
  const assignments = lines.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]*=(.*)$`, "gm"));
  const values = Array.from(assignments, ([, value = ""]) => value.trim());
  return values.slice(values.lastIndexOf("") + 1);
}

/** Splits a value into words, and removes their quotes and backslashes. */
export function splitWords(value: string): readonly string[] {
  const words = value.match(/(?:\\.|'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|[^\s'"\\])+/g) ?? [];
  return words.map((word) =>
    word.replaceAll(
      /\\(.)|'((?:\\.|[^'\\])*)'|"((?:\\.|[^"\\])*)"/g,
      (_, escaped?: string, single?: string, double?: string) =>
        escaped ?? (single ?? double ?? "").replaceAll(/\\(.)/g, "$1"),
    ),
  );
}

/** The program and arguments of a service, with its variables filled in; empty if it has no command. */
export function unitCommand(unit: string, variables: Variables = {}): readonly string[] {
  const line = unitSetting(unit, "ExecStart").at(-1) ?? "";
  return splitWords(line.replace(/^[-:+!]+/, "")).flatMap((word) => {
    // Only a variable that stands alone without braces becomes several arguments.
    const name = /^\$(\w+)$/.exec(word)?.[1];
    if (name !== undefined) return splitWords(variables[name] ?? "");
    return word.replaceAll(/\$\{(\w+)\}/g, (_, inner: string) => variables[inner] ?? "");
  });
}

/** Parses the text of an `EnvironmentFile`. Unlike `util.parseEnv`, and like systemd, it does not cut a value at `#`. */
export function parseEnvironmentFile(text: string): Variables {
  const lines = text.matchAll(/^[ \t]*(\w+)=[ \t]*(.*?)\s*?$/gm);
  return Object.fromEntries(
    Array.from(lines, ([, name = "", value = ""]) => [name, value.replace(/^(["'])(.*)\1$/, "$2")]),
  );
}
