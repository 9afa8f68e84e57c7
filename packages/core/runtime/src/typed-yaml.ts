// The reader for every YAML file that people type: the card file, the peer's configuration and `pictl --file`.
// It is not part of the package's index, so that only programs with such a file load the parser.

// A default import: the bundles cannot import anything else from a CommonJS module.
import yaml, { type ErrorCode, type Node, type Scalar } from "yaml";

export interface YamlProblem {
  /** Counted from 1. */
  readonly line: number;
  /** Never quotes the file, which may hold secrets. */
  readonly message: string;
}

export interface TypedScalar {
  readonly kind: "scalar";
  readonly line: number;
  /** The value as text, so `007` stays `007`. Empty if there is no value. */
  readonly text: string;
  /** The value by YAML's rules: a string, number, boolean or null. */
  readonly value: unknown;
  /** Written without quotes, and not as a block. */
  readonly isPlain: boolean;
  /** The comment after a plain value, with the spaces before it; empty if there is none. */
  readonly comment: string;
  /** Whether YAML took the start of the value for a tag (`!`) or an anchor (`&`) that serves no purpose. */
  readonly lostPrefix: boolean;
  /** Offsets in `TypedYaml.text`. */
  readonly range: readonly [start: number, end: number];
  readonly spansLines: boolean;
}

export interface TypedList {
  readonly kind: "list";
  readonly line: number;
  readonly items: readonly TypedNode[];
}

export interface TypedEntry {
  readonly key: string;
  readonly line: number;
  readonly value: TypedNode;
}

export interface TypedMap {
  readonly kind: "map";
  readonly line: number;
  /** In the file's order, with repeated keys. */
  readonly entries: readonly TypedEntry[];
}

export type TypedNode = TypedScalar | TypedList | TypedMap;

export interface TypedYaml {
  /** The text that was parsed: the same lines, with their white space repaired. */
  readonly text: string;
  /** Undefined if the file is empty or has problems. */
  readonly root: TypedNode | undefined;
  /** Syntax errors, at most one per line. */
  readonly problems: readonly YamlProblem[];
}

export const USE_QUOTES = "put it in single quotes: 'like this'";

const SYNTAX_ERROR =
  "cannot be parsed. Expected `name: value`, indented like the lines it belongs with; if the value has special characters, put it in single quotes";
const SYNTAX_ERRORS: Partial<Record<ErrorCode, string>> = {
  MULTIPLE_DOCS: "starts a second document: remove the line with ---",
};
const OPENS_BLOCK = /^[^#]*[:-]\s+[|>][-+\d]*\s*(?:#.*)?$/;
const STANDARD_TAG = /^tag:yaml\.org,2002:(?:str|int|float|bool|null)$/;

/**
 * Parses YAML or JSON, and accepts what editors and typing add: tabs, no-break spaces, any line ends, and a missing space
 * after a colon.
 *
 * @param keys the known keys. Only after these is a space added, because `pi-b:4101` is also a valid value
 */
export function parseTypedYaml(typed: string, keys: readonly string[]): TypedYaml {
  const text = repair(typed, keys);
  const lineCounter = new yaml.LineCounter();
  const document = yaml.parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false });
  const lineAt = (offset: number): number => lineCounter.linePos(offset).line;
  const messages = new Map<number, string>();
  for (const { pos, code } of document.errors) {
    // A value such as `!!x` is reported with its setting, which leaves the rest of the file usable.
    if (code !== "TAG_RESOLVE_FAILED") messages.set(lineAt(pos[0]), SYNTAX_ERRORS[code] ?? SYNTAX_ERROR);
  }
  const aliased = new Set<string>();
  yaml.visit(document, { Alias: (_key, { source }) => void aliased.add(source) });
  const anchors = new Map<string, TypedNode>();

  function convert(node: unknown, offset: number): TypedNode {
    if (!yaml.isNode(node)) return { ...emptyScalar(offset), line: lineAt(offset) };
    const start = node.range?.[0] ?? offset;
    if (yaml.isAlias(node)) {
      return anchors.get(node.source) ?? { ...emptyScalar(start), line: lineAt(start), lostPrefix: true };
    }
    const converted = convertContent(node, start);
    if (node.anchor !== undefined) anchors.set(node.anchor, converted);
    return converted;
  }

  function convertContent(node: Exclude<Node, yaml.Alias>, start: number): TypedNode {
    const line = lineAt(start);
    if (yaml.isScalar(node)) return { ...scalarOf(node, text, aliased), line };
    if (yaml.isSeq(node))
      return { kind: "list", line, items: node.items.map((item) => convert(item, start)) };
    const entries = node.items.map(({ key, value }): TypedEntry => {
      const keyStart = (yaml.isNode(key) ? key.range?.[0] : undefined) ?? start;
      const name = yaml.isScalar(key) ? (key.source ?? "") : "";
      return { key: name, line: lineAt(keyStart), value: convert(value, keyStart) };
    });
    return { kind: "map", line, entries };
  }

  const problems = [...messages].map(([line, message]) => ({ line, message }));
  const root = problems.length === 0 ? convert(document.contents, 0) : undefined;
  return { text, problems, root: root === undefined || isEmpty(root) ? undefined : root };
}

/** Writes YAML that `parseTypedYaml` reads back exactly, and that is safe to print. Undefined fields are left out. */
export function yamlText(value: object): string {
  const text = yaml.stringify(value, {
    aliasDuplicateObjects: false,
    defaultKeyType: "PLAIN",
    defaultStringType: "QUOTE_DOUBLE",
    doubleQuotedAsJSON: true,
    lineWidth: 0,
  });
  return text.replaceAll(
    /(?!\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu,
    (character) => `\\U${(character.codePointAt(0) ?? 0).toString(16).padStart(8, "0")}`,
  );
}

/** Whether the value was left out. */
export function isEmpty(node: TypedNode): boolean {
  return node.kind === "scalar" && node.isPlain && node.value === null && !node.lostPrefix;
}

/** The one of `keys` that was meant: `Mesh_Port`, `meshPort`, `mesh port` and `--mesh-port` are all the same. */
export function matchKey<Key extends string>(typed: string, keys: readonly Key[]): Key | undefined {
  const letters = (key: string): string => key.toLowerCase().replaceAll(/[\s\p{Pd}\p{Cf}_]/gu, "");
  return keys.find((key) => key === typed) ?? keys.find((key) => letters(key) === letters(typed));
}

/**
 * Whether YAML may have dropped or changed a part of a value in which every character counts, such as a password. Only a
 * comment that is clearly set apart (two spaces or a tab, then `# `) is taken for one.
 */
export function mayBeAltered({ isPlain, comment, lostPrefix, spansLines }: TypedScalar): boolean {
  const isCut = comment !== "" && !/^(?:\s{2,}|\t)#(?:\s|$)/.test(comment);
  return lostPrefix || isCut || (isPlain && spansLines);
}

/** The value with its comment, if that reads like a part of it, as in `Pi #2` or between curly quotes. */
export function uncutText({ text, comment }: TypedScalar): string | undefined {
  const isInQuotes = /^[\u2018-\u201e\xab][^\u2018-\u201e\xbb]*$/.test(text) && comment !== "";
  return isInQuotes || /^ #\S/.test(comment) ? (text + comment).trim() : undefined;
}

/** The node by YAML's rules alone. Of repeated keys, the last one wins. */
export function plainValue(node: TypedNode): unknown {
  if (node.kind === "scalar") return node.value;
  if (node.kind === "list") return node.items.map(plainValue);
  return Object.fromEntries(node.entries.map(({ key, value }) => [key, plainValue(value)]));
}

function scalarOf(node: Scalar, text: string, aliased: ReadonlySet<string>): Omit<TypedScalar, "line"> {
  const [start, end] = node.range ?? [0, 0];
  const source = text.slice(start, end).trimEnd();
  const isPlain = node.type === "PLAIN";
  // An empty value starts after the spaces that precede its comment.
  const valueEnd = text.slice(0, end).replace(/[ \t]+$/, "").length;
  const [comment = ""] = isPlain ? (/^[ \t]+#.*/.exec(text.slice(valueEnd)) ?? []) : [];
  return {
    kind: "scalar",
    text: node.source ?? "",
    value: node.value,
    isPlain,
    comment,
    lostPrefix:
      (node.tag !== undefined && !STANDARD_TAG.test(node.tag)) ||
      (node.anchor !== undefined && !aliased.has(node.anchor)),
    range: [start, start + source.length],
    spansLines: source.includes("\n"),
  };
}

function emptyScalar(offset: number): Omit<TypedScalar, "line"> {
  const flags = { isPlain: true, lostPrefix: false, spansLines: false };
  return { kind: "scalar", text: "", value: null, comment: "", range: [offset, offset], ...flags };
}

/** Keeps every line in its place, and leaves quoted text and the content of blocks (`|`, `>`) as they are. */
function repair(text: string, keys: readonly string[]): string {
  /** The indentation of the line that opened the current block, and that of its first line as typed. */
  let block: { readonly outer: number; margin?: string } | undefined;
  const repairLine = (line: string): string => {
    const [indentation = ""] = /^[ \t\u00A0]*/.exec(line) ?? [];
    const width = spaces(indentation).length;
    if (block !== undefined && line.trim() === "") return spaces(line);
    if (block !== undefined && width > block.outer) {
      block.margin ??= indentation;
      const margin = line.startsWith(block.margin) ? block.margin : indentation;
      return spaces(margin) + line.slice(margin.length);
    }
    const content = line
      .slice(indentation.length)
      .replaceAll(/"(?:[^"\\]|\\.)*"|'[^']*'|\u00A0/g, (match) => (match === "\u00A0" ? " " : match))
      .replace(/^([\w-]+):(?=[^\s:])(?!\/\/)/, (match, key: string) =>
        matchKey(key, keys) ? `${match} ` : match,
      );
    const [itemMark = ""] = /^- +(?=\S+:)/.exec(content) ?? [];
    block = OPENS_BLOCK.test(content) ? { outer: width + itemMark.length } : undefined;
    return spaces(indentation) + content;
  };
  return text
    .split(/\r\n?|\n/)
    .map(repairLine)
    .join("\n");
}

function spaces(indentation: string): string {
  return indentation.replaceAll("\t", "  ").replaceAll("\u00A0", " ");
}
