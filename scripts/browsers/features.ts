// Finds the features that built code uses, by their paths in MDN's compatibility data, such as `api.AbortSignal.any_static`.
import { type AnyNode, type MemberExpression, parse } from "acorn";
import { fullAncestor } from "acorn-walk";

export interface Use {
  /** What the code may mean. Those that the data does not have are ignored. */
  readonly paths: readonly string[];
  readonly offset: number;
}

/** Stands for the class of a variable, which is unknown. */
export const ANY_CLASS = "*.";

const INSTANCES = new Map([
  ["crypto", "Crypto"],
  ["document", "Document"],
  ["navigator", "Navigator"],
  ["performance", "Performance"],
]);
const GLOBAL_OBJECT = /^(globalThis|self|window)$/;
const RETURNS_ITERATOR = /^(entries|keys|matchAll|values)$/;
/** The bundler cannot rewrite these, and moves them from a literal into a string. */
const IN_PATTERNS = [
  [/\(\?<[=!]/, "javascript.regular_expressions.lookbehind_assertion"],
  [/\(\?[-ims]+:/, "javascript.regular_expressions.modifier"],
] as const;

/** What a script uses without testing for it by `typeof`, `in` or `?.`. */
export function readScript(code: string): Use[] {
  const uses: (Use & { name: string | undefined })[] = [];
  const tested = new Set<string | undefined>();
  fullAncestor(parse(code, { ecmaVersion: "latest", sourceType: "module" }), (node, _state, ancestors) => {
    const parent = ancestors.at(-2);
    if (node.type === "UnaryExpression" && node.operator === "typeof") tested.add(nameOf(node.argument));
    if (node.type === "BinaryExpression" && node.operator === "in") tested.add(textOf(node.left));
    if (parent && "optional" in parent && parent.optional && parent.start === node.start) return;
    const paths = pathsOf(node, parent?.type === "CallExpression" && parent.callee === node);
    if (paths.length > 0) uses.push({ name: nameOf(node), paths, offset: node.end });
  });
  return uses.filter(({ name }) => name === undefined || !tested.has(name));
}

function pathsOf(node: AnyNode, isCalled: boolean): string[] {
  if (node.type === "Identifier") return globalPaths(node.name);
  if (node.type === "MemberExpression") return memberPaths(node, isCalled);
  if ("callee" in node && nameOf(node.callee) === "RegExp" && textOf(node.arguments[1])?.includes("v"))
    return ["javascript.builtins.RegExp.unicodeSets"];
  return IN_PATTERNS.filter(([pattern]) => pattern.test(textOf(node) ?? "")).map(([, path]) => path);
}

/** Shorter names are the minifier's. */
function globalPaths(name: string): string[] {
  return name.length < 4 ? [] : [`javascript.builtins.${name}`, `api.${name}`, `api.Window.${name}`];
}

function memberPaths(node: MemberExpression, isCalled: boolean): string[] {
  const [name, owner = ""] = [nameOf(node), nameOf(node.object)];
  if (name === undefined) return [];
  if (GLOBAL_OBJECT.test(owner)) return globalPaths(name);
  if (/^[A-Z]\w\w/.test(owner))
    return [`javascript.builtins.${owner}.${name}`, `api.${owner}.${name}_static`];
  const type = INSTANCES.get(owner) ?? classOf(node.object);
  if (type !== undefined) return [`javascript.builtins.${type}.${name}`, `api.${type}.${name}`];
  return isCalled ? [ANY_CLASS + name] : [];
}

function classOf(node: AnyNode): string | undefined {
  if (node.type === "ArrayExpression") return "Array";
  if (node.type === "NewExpression") return nameOf(node.callee);
  if (node.type !== "CallExpression" || node.callee.type !== "MemberExpression") return undefined;
  const isIterator =
    RETURNS_ITERATOR.test(nameOf(node.callee) ?? "") && nameOf(node.callee.object) !== "Object";
  return isIterator ? "Iterator" : undefined;
}

function nameOf(node: AnyNode): string | undefined {
  if (node.type === "MemberExpression") return node.computed ? undefined : nameOf(node.property);
  return node.type === "Identifier" ? node.name : undefined;
}

function textOf(node: AnyNode | undefined): string | undefined {
  if (node?.type === "TemplateLiteral") return node.quasis.map(({ value }) => value.raw).join(" ");
  return node?.type === "Literal" ? (node.regex?.pattern ?? String(node.value)) : undefined;
}

const UNITS = [
  [/\d[dls]v(h|w|min|max)\b/, "css.types.length.viewport_percentage_units_dynamic"],
  [/\dcq(h|w|i|b|min|max)\b/, "css.types.length.container_query_length_units"],
  [/\dr?lh\b/, "css.types.length.lh"],
] as const;

/** What a minified style sheet uses outside of `@supports`, and without a prefixed twin. */
export function readStyles(css: string): Use[] {
  const blocks: string[] = [];
  let previous = "";
  return [...css.matchAll(/([^{};]*)([{};])/g)].flatMap(({ 1: text = "", 2: end, index }) => {
    if (end === "{") blocks.push(text);
    const isSafe =
      previous === `-webkit-${text}` || blocks.some((prelude) => prelude.startsWith("@supports"));
    previous = text;
    if (end === "}") blocks.pop();
    const paths = isSafe ? [] : end === "{" ? preludePaths(text) : declarationPaths(text);
    return paths.map((path) => ({ paths: [path], offset: index + text.length }));
  });
}

function preludePaths(text: string): string[] {
  const [first, ...words] = text.match(/[a-z][a-z-]*/g) ?? [];
  if (text.startsWith("@"))
    return ["", ...words.map((word) => `.${word}`)].map((end) => `css.at-rules.${first}${end}`);
  return [...text.matchAll(/:([a-z][a-z-]*)/g)].map(([, name]) => `css.selectors.${name}`);
}

function declarationPaths(text: string): string[] {
  const [property, ...words] = text.match(/[a-z-]+\(?/g) ?? [];
  const ofWord = (word: string) =>
    word.endsWith("(")
      ? ["", "color.", "gradient."].map((group) => `css.types.${group}${word.slice(0, -1)}`)
      : [`css.properties.${property}.${word}`];
  const units = UNITS.filter(([pattern]) => pattern.test(text)).map(([, path]) => path);
  return [`css.properties.${property}`, ...words.flatMap(ofWord), ...units];
}
