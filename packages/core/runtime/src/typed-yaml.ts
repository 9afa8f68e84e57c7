// The reader for every YAML file that people type: home, job and app files, `pictl --file`, the card file and the peer's configuration.
// It is not part of the package's index, so that only programs with such a file load the parser.

// A default import: the bundles cannot import anything else from a CommonJS module.
import yaml, { type Node, type Pair, type Scalar, type YAMLMap } from "yaml";
import { NOT_UTF8 } from "./typed-text.ts";
import { parseDocuments, type YamlProblem } from "./yaml-documents.ts";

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
  /** The value's tag, such as `!reset`. */
  readonly tag?: string;
}

export interface TypedMap {
  readonly kind: "map";
  readonly line: number;
  /** In the file's order, with repeated keys. Those of a merge key (`<<`) come last. */
  readonly entries: readonly TypedEntry[];
}

export type TypedNode = TypedScalar | TypedList | TypedMap;

export interface TypedYaml {
  /** The text that was parsed: the same lines, with their white space repaired. */
  readonly text: string;
  /** Undefined if the file is empty or has problems. */
  readonly root: TypedNode | undefined;
  /** The top-level keys, even if the file has problems. They tell what kind of file it is. */
  readonly topKeys: readonly string[];
  /** Syntax errors and exceeded limits, at most one per line. */
  readonly problems: readonly YamlProblem[];
}

export const USE_QUOTES = "put it in single quotes: 'like this'";

const SYNTAX_ERROR =
  "cannot be parsed. Expected `name: value`, indented like the lines it belongs with; if the value has special characters, put it in single quotes";
/** Aliases let a few lines stand for gigabytes. */
const MAX_ALIASED_CHARACTERS = 1_000_000;
/** Top-level keys that only hold anchors, as in Compose (`x-`) and ESPHome (`.`) files. */
const EXTENSION_KEY = /^(?:x-|\.)/;
const OPENS_BLOCK = /^[^#]*[:-]\s+[|>][-+\d]*\s*(?:#.*)?$/;
const STANDARD_TAG = /^tag:yaml\.org,2002:(?:str|int|float|bool|null)$/;

/**
 * Parses YAML or JSON, and accepts what editors and typing add: tabs, no-break spaces, any line ends, and a missing space
 * after a colon. It resolves aliases and merge keys. Its time and memory grow linearly with the text, which the caller limits.
 *
 * @param keys the known keys. Only after these is a space added, because `pi-b:4101` is also a valid value
 */
export function parseTypedYaml(typed: string, keys: readonly string[], maxTokens?: number): TypedYaml {
  const text = repair(typed, keys);
  const { documents, exceededLimit, lineAt } = parseDocuments(text, maxTokens);
  const [document, second] = documents;
  if (document === undefined)
    return { text, root: undefined, topKeys: [], problems: exceededLimit ? [exceededLimit] : [] };
  const aliased = new Set<string>();
  yaml.visit(document, { Alias: (_key, { source }) => void aliased.add(source) });
  const converter = new Converter({ keys, lineAt, text }, aliased);
  const { messages } = converter;
  const converted = converter.convert(document.contents, 0);
  for (const { pos, code } of document.errors) {
    // A value such as `!!x` is reported with its setting, which leaves the rest of the file usable.
    if (code !== "TAG_RESOLVE_FAILED") messages.set(lineAt(pos[0]), SYNTAX_ERROR);
  }
  if (second !== undefined)
    messages.set(lineAt(second.range[0]), "starts a second document: remove the line with ---");
  const entries =
    converted.kind === "map" ? converted.entries.filter(({ key }) => !EXTENSION_KEY.test(key)) : [];
  const root = converted.kind === "map" ? { ...converted, entries } : converted;
  const problems = [...messages].map(([line, message]) => ({ line, message }));
  const topKeys = entries.map(({ key }) => key);
  return { text, topKeys, problems, root: problems.length > 0 || isEmpty(root) ? undefined : root };
}

/** A comment, a quoted text, a bracket, a line break, or a word, in which quotes and `#` mean nothing. */
const FLOW_TOKEN = /#.*|"(?:[^"\\]|\\[^])*"|(?:'[^']*')+|[[\]{}\n]|[^\s,[\]{}]+/g;

/**
 * Parses a file that a Go program will judge, such as Compose: every document, without repairs, and as far as it can be read.
 *
 * @returns also the line of the first syntax error
 */
export function parseGoYaml(typed: string): { roots: TypedNode[]; errorLine: number | undefined } {
  const read = (text: string) => {
    const { documents, lineAt } = parseDocuments(text);
    const converter = new Converter({ keys: [], lineAt, text }, new Set());
    const error = documents.flatMap(({ errors }) => errors).find(({ code }) => code !== "TAG_RESOLVE_FAILED");
    const roots = documents.map(({ contents }) => converter.convert(contents, 0));
    return { roots, errorLine: error && lineAt(error.pos[0]) };
  };
  const text = typed.replaceAll(/\r\n?/g, "\n");
  const strict = read(text);
  if (strict.errorLine === undefined) return strict;
  // Unlike the standard, Go's parser lets the lines inside quotes and brackets start in any column.
  let depth = 0;
  const loose = read(
    text.replaceAll(FLOW_TOKEN, (token) => {
      depth = Math.max(0, depth + Number("[{".includes(token)) - Number("]}".includes(token)));
      return token === "\n" && depth === 0 ? token : token.replaceAll("\n", "\n".padEnd(33));
    }),
  );
  return loose.errorLine === undefined ? loose : strict;
}

interface Source {
  readonly text: string;
  readonly keys: readonly string[];
  readonly lineAt: (offset: number) => number;
}

/** Turns the parser's nodes into typed nodes, in the file's order. */
class Converter {
  /** Problems by line. */
  readonly messages = new Map<number, string>();
  readonly #source: Source;
  readonly #aliased: ReadonlySet<string>;
  readonly #anchors = new Map<string, { readonly node: TypedNode; readonly length: number }>();
  /** The characters so far, as if aliases were written out, and how many of them aliases have added. */
  #length = 0;
  #aliasedLength = 0;

  /** @param aliased the anchors that an alias refers to */
  constructor(source: Source, aliased: ReadonlySet<string>) {
    this.#source = source;
    this.#aliased = aliased;
  }

  /** @param offset the position of a value that was left out */
  convert(node: unknown, offset: number): TypedNode {
    if (!yaml.isNode(node)) return { ...emptyScalar(offset), line: this.#source.lineAt(offset) };
    const start = node.range?.[0] ?? offset;
    if (yaml.isAlias(node)) return this.#resolve(node.source, start);
    const lengthBefore = this.#length;
    const converted = this.#content(node, start);
    this.#length += 2 + (converted.kind === "scalar" ? converted.text.length : 0);
    if (node.anchor !== undefined)
      this.#anchors.set(node.anchor, { node: converted, length: this.#length - lengthBefore });
    return converted;
  }

  #resolve(anchor: string, start: number): TypedNode {
    const line = this.#source.lineAt(start);
    const { length = 0, node } = this.#anchors.get(anchor) ?? {};
    this.#length += length;
    this.#aliasedLength += length;
    if (this.#aliasedLength <= MAX_ALIASED_CHARACTERS)
      return node ?? { ...emptyScalar(start), line, lostPrefix: true };
    if (this.messages.size === 0)
      this.messages.set(
        line,
        `has aliases that add more than ${MAX_ALIASED_CHARACTERS} characters to the file`,
      );
    return { kind: "map", line, entries: [] };
  }

  #content(node: Exclude<Node, yaml.Alias>, start: number): TypedNode {
    const line = this.#source.lineAt(start);
    if (yaml.isScalar(node) && node.source?.includes("\uFFFD")) this.messages.set(line, NOT_UTF8);
    if (yaml.isScalar(node)) return { ...scalarOf(node, this.#source.text, this.#aliased), line };
    if (yaml.isSeq(node))
      return { kind: "list", line, items: node.items.map((item) => this.convert(item, start)) };
    const entries = this.#entries(node, start);
    return { kind: "map", line, entries: hasMergeKey(node) ? this.#merged(entries) : entries };
  }

  #entries({ items }: YAMLMap, start: number): TypedEntry[] {
    const entries: TypedEntry[] = [];
    for (const pair of items) {
      const keyStart = (yaml.isNode(pair.key) ? pair.key.range?.[0] : undefined) ?? start;
      const key = yaml.isScalar(pair.key) ? (pair.key.source ?? "") : "";
      this.#length += key.length;
      const joined = withDecimals(entries.at(-1), pair);
      const tag = yaml.isNode(pair.value) ? pair.value.tag : undefined;
      const line = this.#source.lineAt(keyStart);
      if (joined !== undefined) entries[entries.length - 1] = joined;
      else entries.push({ key, line, value: this.convert(pair.value, keyStart), ...(tag && { tag }) });
    }
    return entries;
  }

  /** As https://yaml.org/type/merge.html specifies, a map's own keys win regardless of the position of `<<`, and then the earlier source. */
  #merged(entries: readonly TypedEntry[]): readonly TypedEntry[] {
    const [merge, repeated] = entries.filter(({ key }) => key === "<<");
    if (merge === undefined) return entries;
    if (repeated !== undefined)
      this.messages.set(repeated.line, "has a second merge key: write <<: [*first, *second]");
    const nameOf = ({ key }: TypedEntry): string => matchKey(key, this.#source.keys) ?? key;
    const merged = entries.filter(({ key }) => key !== "<<");
    const taken = new Set(merged.map(nameOf));
    for (const source of merge.value.kind === "list" ? merge.value.items : [merge.value]) {
      if (source.kind !== "map") {
        this.messages.set(merge.line, "must merge a map that has an anchor further up, as in <<: *name");
        continue;
      }
      const added = source.entries.filter((entry) => !taken.has(nameOf(entry)));
      for (const entry of added) {
        merged.push(entry);
        taken.add(nameOf(entry));
      }
    }
    return merged;
  }
}

/** In quotes, `<<` is an ordinary key. */
function hasMergeKey({ items }: YAMLMap): boolean {
  return items.some(({ key }) => yaml.isScalar(key) && key.source === "<<" && key.type === "PLAIN");
}

/** YAML reads `{ target: 21,5 }` as 21, followed by the key 5 without a value. @returns undefined for any other pair */
function withDecimals(previous: TypedEntry | undefined, { key, value }: Pair): TypedEntry | undefined {
  if (value !== null || previous?.value.kind !== "scalar" || !yaml.isScalar(key)) return undefined;
  const whole = previous.value;
  const text = `${whole.text},${key.source}`;
  const [start, end] = key.range ?? [0, 0];
  if (!whole.isPlain || start !== whole.range[1] + 1 || !/^-?\d+,\d[^,]*$/.test(text)) return undefined;
  return { ...previous, value: { ...whole, text, value: text, range: [whole.range[0], end] } };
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
  const exact = keys.find((key) => key === typed);
  if (exact !== undefined) return exact;
  const typedLetters = letters(typed);
  return keys.find((key) => letters(key) === typedLetters);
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
  let valueEnd = end;
  while (text[valueEnd - 1] === " " || text[valueEnd - 1] === "\t") valueEnd--;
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
    const isInMargin = block?.margin === undefined || !line.startsWith(block.margin);
    if (block !== undefined && line.trim() === "" && isInMargin) return spaces(line);
    if (block !== undefined && width > block.outer) {
      block.margin ??= indentation;
      const margin = line.startsWith(block.margin) ? block.margin : indentation;
      return spaces(margin) + line.slice(margin.length);
    }
    const content = withPlainSpaces(line.slice(indentation.length)).replace(
      /^([\w-]+):(?=[^\s:])(?!\/\/)/,
      (match, key: string) => (matchKey(key, keys) ? `${match} ` : match),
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

/** Replaces no-break spaces outside quotes. */
function withPlainSpaces(line: string): string {
  if (!line.includes("\u00A0")) return line;
  return line.replaceAll(/\\"|"(?:[^"\\]|\\.)*"|'[^']*'|\u00A0/g, (match) =>
    match === "\u00A0" ? " " : match,
  );
}

function spaces(indentation: string): string {
  return indentation.replaceAll("\t", "  ").replaceAll("\u00A0", " ");
}
