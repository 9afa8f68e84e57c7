// Reads values from a parsed YAML file. Every error names the line and the field, and none quotes a value, which may be secret.
import { didYouMean, withoutQuotes } from "@pi-controller/runtime";
import { isEmpty, matchKey, type TypedNode, USE_QUOTES, uncutText } from "@pi-controller/runtime/yaml";
import { MeshError } from "@pi-controller/schema";
import { adviceForUnsupported, isDescriptive } from "./unsupported.ts";

/** YAML aliases let a small file stand for a huge one. */
const MAX_EXPANDED_LENGTH = 512 * 1024;
const MAX_WARNINGS = 50;
const MAX_SHOWN_KEY_LENGTH = 64;
/** YAML does not treat the curly quotes of word processors as quotes. */
const IN_CURLY_QUOTES = /^[\u2018-\u201e\xab].*[\u2018-\u201e\xbb]$/;

/** The state that all fields of one file share. */
export interface Reading {
  readonly warnings: string[];
  /** The number of characters read so far, with aliases expanded. */
  length: number;
  /** Whether unknown fields are errors. Not so in the formats of oaas-rs, which skips fields that it does not know. */
  isStrict: boolean;
}

interface Location {
  /** Such as `functions[0].config`; empty for the whole file. */
  readonly path: string;
  readonly line: number;
}

/** One value in a file. Its methods throw MeshError INVALID_ARGUMENT if the value is not of the kind asked for. */
export class Field {
  readonly node: TypedNode;
  readonly #reading: Reading;
  readonly #location: Location;

  constructor(node: TypedNode, reading: Reading, location: Location = { path: "", line: node.line }) {
    this.node = node;
    this.#reading = reading;
    this.#location = location;
    reading.length += location.path.length + (node.kind === "scalar" ? node.text.length : 0);
    if (reading.length > MAX_EXPANDED_LENGTH) this.fail("makes the file too large");
  }

  /** @param problem continues a sentence whose subject is the field, such as `must be a number` */
  fail(problem: string): never {
    const fields = [{ field: this.#location.path, message: problem }];
    throw new MeshError("INVALID_ARGUMENT", this.#sentence(problem), { fields });
  }

  warn(remark: string): void {
    const { warnings } = this.#reading;
    if (warnings.length < MAX_WARNINGS) warnings.push(this.#sentence(remark));
  }

  get isStrict(): boolean {
    return this.#reading.isStrict;
  }

  /** The value as it was typed, so that `1.0` stays `1.0`. */
  text(maxLength = 256): string {
    const { node } = this;
    if (node.kind !== "scalar") return this.fail("must be a single value");
    if (node.lostPrefix || uncutText(node) !== undefined)
      this.fail(`contains characters that have a special meaning in YAML: ${USE_QUOTES}`);
    if (node.text.length > maxLength) this.fail(`must have at most ${maxLength} characters`);
    if (node.text.includes("\0")) this.fail("must not contain a null character");
    return node.isPlain && IN_CURLY_QUOTES.test(node.text) ? withoutQuotes(node.text) : node.text;
  }

  /** A single value counts as a list of one. */
  items(maxCount: number): Field[] {
    const { node } = this;
    if (node.kind !== "list") return [this];
    if (node.items.length > maxCount) this.fail(`must have at most ${maxCount} entries`);
    const { path } = this.#location;
    return node.items.map(
      (item, index) => new Field(item, this.#reading, { path: `${path}[${index}]`, line: item.line }),
    );
  }

  /** The entries of a map whose keys the user chooses. */
  entries(maxCount: number): Map<string, Field> {
    const { node } = this;
    if (node.kind !== "map") return this.fail("must be a map of NAME: VALUE fields");
    if (node.entries.length > maxCount) this.fail(`must have at most ${maxCount} fields`);
    const entries = new Map<string, Field>();
    for (const { key, line, value } of node.entries) {
      const path = [this.#location.path, key.slice(0, MAX_SHOWN_KEY_LENGTH)].filter(Boolean).join(".");
      const field = new Field(value, this.#reading, { path, line });
      if (entries.has(key)) field.fail("is set twice");
      entries.set(key, field);
    }
    return entries;
  }

  /** Reads a map with known keys, and then reports those that `read` did not ask for. */
  object<T>(read: (fields: Fields) => T): T {
    const fields = new Fields(this);
    const value = read(fields);
    fields.reportUnknown();
    return value;
  }

  #sentence(predicate: string): string {
    const { line, path } = this.#location;
    return path === "" ? `The file ${predicate}` : `Line ${line}: ${path} ${predicate}`;
  }
}

/** A map with known keys. `min_scale`, `minScale` and `min-scale` are the same key. */
export class Fields {
  readonly parent: Field;
  readonly #entries: ReadonlyMap<string, Field>;
  readonly #known = new Set<string>();

  constructor(parent: Field) {
    this.parent = parent;
    this.#entries = parent.entries(100);
  }

  /** Whether any of these keys is present. It does not make them known. */
  has(...keys: string[]): boolean {
    return [...this.#entries.keys()].some((typed) => matchKey(typed, keys) !== undefined);
  }

  /** @param keys a key and its aliases @returns undefined if the field is missing, null or empty */
  optional(...keys: string[]): Field | undefined {
    for (const key of keys) this.#known.add(key);
    const [field, repeated] = [...this.#entries]
      .filter(([typed]) => matchKey(typed, keys) !== undefined)
      .map(([, each]) => each);
    repeated?.fail("is set twice");
    return field === undefined || isEmpty(field.node) ? undefined : field;
  }

  required(...keys: [string, ...string[]]): Field {
    const field = this.optional(...keys);
    if (field !== undefined) return field;
    this.#refuseMisspelling(keys);
    return this.parent.fail(`needs the field ${keys[0]}`);
  }

  /** Accepts fields that have no effect here, with a warning if they have content. */
  ignore(reason: string, ...keys: string[]): void {
    for (const key of keys) {
      const field = this.optional(key);
      if (field !== undefined && !isEmptyCollection(field.node)) field.warn(`is ignored: ${reason}`);
    }
  }

  /** An unknown field is an error if the app may behave differently without it. Others get a warning. */
  reportUnknown(): void {
    const withContent = this.#unknown().filter(([, { node }]) => !isEmpty(node) && !isEmptyCollection(node));
    for (const [typed, field] of withContent) {
      const advice = adviceForUnsupported(typed);
      if (advice !== undefined) field.fail(`is not supported: ${advice}`);
    }
    this.#refuseMisspelling([...this.#known]);
    for (const [typed, field] of withContent) {
      if (field.isStrict && !isDescriptive(typed))
        field.fail("is not a known field. Remove it, or start its name with x- if it is only a note");
    }
    for (const [, field] of this.#unknown()) field.warn("is not a known field, and is ignored");
  }

  #refuseMisspelling(keys: readonly string[]): void {
    for (const [typed, field] of this.#unknown()) {
      const suggestion = didYouMean(typed.slice(0, MAX_SHOWN_KEY_LENGTH), keys);
      if (suggestion !== "") field.fail(`is not a known field.${suggestion}`);
    }
  }

  #unknown(): [string, Field][] {
    const known = [...this.#known];
    return [...this.#entries].filter(([typed]) => matchKey(typed, known) === undefined);
  }
}

function isEmptyCollection(node: TypedNode): boolean {
  return node.kind !== "scalar" && (node.kind === "list" ? node.items : node.entries).length === 0;
}
