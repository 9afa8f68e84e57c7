import { withoutQuotes } from "@pi-controller/runtime";
import {
  isEmpty,
  matchKey,
  mayBeAltered,
  type TypedNode,
  USE_QUOTES,
  uncutText,
} from "@pi-controller/runtime/yaml";
import { yesOrNo } from "@pi-controller/schema";

/** Replaces a secret that the Pi has removed from the card. */
export const TAKEN = "taken";

export interface CardProblem {
  /** Counted from 1. */
  readonly line: number;
  /** Says what was expected, never what was found, which may be a secret. */
  readonly message: string;
}

export interface Setting<Value> {
  readonly line: number;
  readonly value: Value;
}

/** A setting with its position in the text, so that it can be removed from there. */
export interface SecretSetting extends Setting<string> {
  readonly range: readonly [start: number, end: number];
}

interface TextRule {
  /** The message for a wrong value. It begins with the setting's name and a colon. */
  readonly expected: string;
  /** @returns undefined for a wrong value */
  readonly parse: (text: string) => string | undefined;
  /** Every character counts, so whatever YAML takes for a comment or for its own syntax needs quotes. */
  readonly exact?: boolean;
}

interface SecretRule extends TextRule {
  /** Return `taken` as a value, instead of treating the setting as absent. */
  readonly keepsTaken?: boolean;
}

interface ListRule {
  readonly expected: string;
  /** @returns the values in one text; undefined if any is wrong */
  readonly parse: (text: string) => readonly string[] | undefined;
}

/** Omitting these selects a default, such as an open network, so a forgotten value must not count as omitted. */
const NEED_VALUE = ["password", "hidden"];
/** Reads the values of the card file, and collects what is wrong with them. */
export class CardReader {
  /** At most one per line. */
  readonly problems: CardProblem[] = [];
  /** How often something was refused, including further problems in the same line. */
  refusals = 0;

  add(line: number, message: string): undefined {
    this.refusals++;
    if (!this.hasProblemAt(line)) this.problems.push({ line, message });
    return undefined;
  }

  hasProblemAt(line: number | undefined): boolean {
    return this.problems.some((problem) => problem.line === line);
  }

  /**
   * @param prefix of messages
   * @param lists keys that may be repeated. Any other repeated key is left out, since either line may be the one meant
   * @returns the values by key, without those that were left empty
   */
  map(
    node: TypedNode,
    keys: readonly string[],
    prefix: string,
    lists: readonly string[] = [],
  ): Map<string, TypedNode> {
    const found = new Map<string, TypedNode>();
    const expected = `expected lines with ${keys.join(", ")}, each with a colon and a value`;
    if (node.kind !== "map") {
      this.add(node.line, `${prefix}${expected}`);
      return found;
    }
    const seen = new Set<string>();
    for (const { key, line, value } of node.entries) {
      const name = matchKey(key, keys);
      if (name === undefined) {
        // The message leaves the key out: it may be a secret in the wrong place.
        this.add(line, `${prefix}unknown setting; ${expected}`);
        continue;
      }
      if (isLeftOut(value, name)) continue;
      const before = found.get(name);
      if (!seen.has(name)) found.set(name, value);
      else if (before !== undefined && lists.includes(name)) {
        found.set(name, { kind: "list", line: before.line, items: [before, value].flatMap(itemsOf) });
      } else {
        this.add(line, `${prefix}${name} appears twice, so neither line was applied`);
        found.delete(name);
      }
      seen.add(name);
    }
    return found;
  }

  text(node: TypedNode | undefined, rule: TextRule): SecretSetting | undefined {
    if (node === undefined) return undefined;
    const { line } = node;
    if (node.kind !== "scalar")
      return this.add(line, `${rule.expected}. If it has special characters, ${USE_QUOTES}`);
    if (rule.exact && mayBeAltered(node)) {
      return this.add(line, `${rule.expected.split(":")[0]}: it has special characters, ${USE_QUOTES}`);
    }
    const value = rule.parse(node.isPlain ? withoutQuotes(node.text) : node.text);
    return value === undefined ? this.add(line, rule.expected) : { line, value, range: node.range };
  }

  yesOrNo(node: TypedNode | undefined, name: string): Setting<boolean> | undefined {
    const found = this.text(node, {
      expected: `${name}: expected yes or no`,
      parse: (text) => (yesOrNo(text) === undefined ? undefined : text),
    });
    return found && { line: found.line, value: yesOrNo(found.value) === true };
  }

  /** Reads a secret that will be removed from the file; undefined once it has been. */
  secret(node: TypedNode | undefined, rule: SecretRule): SecretSetting | undefined {
    const found = this.text(node, { ...rule, parse: (text) => (text === TAKEN ? TAKEN : rule.parse(text)) });
    return found?.value === TAKEN && !rule.keepsTaken ? undefined : found;
  }

  list(node: TypedNode | undefined, { expected, parse }: ListRule): Setting<readonly string[]> | undefined {
    if (node === undefined) return undefined;
    const values: string[] = [];
    for (const item of itemsOf(node)) {
      if (isLeftOut(item)) continue;
      const parsed =
        item.kind === "scalar" && !isEmpty(item) && !item.lostPrefix ? parse(item.text) : undefined;
      if (parsed === undefined) return this.add(item.line, expected);
      values.push(...parsed);
    }
    return values.length === 0 ? undefined : { line: node.line, value: values };
  }
}

function itemsOf(node: TypedNode): readonly TypedNode[] {
  return node.kind === "list" ? node.items : [node];
}

/** Whether the setting counts as omitted: it has no value, and nothing that may have been meant as one, such as `#abc`. */
function isLeftOut(node: TypedNode, key?: string): boolean {
  if (node.kind !== "scalar" || !isEmpty(node)) return false;
  return !NEED_VALUE.includes(key ?? "") && uncutText(node) === undefined;
}
