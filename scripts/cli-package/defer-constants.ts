// Makes a bundle evaluate each top-level constant when it is first read. pictl has thousands, mostly schemas, and a command uses few.
//
//   x = z.string()    becomes    function make$0() { return x = z.string(); }
//   x.parse(text)     becomes    (x ?? make$0()).parse(text)
//
// Other top-level statements still run when their module is imported, and in the same order.
import { type AnyNode, type Node, parse } from "acorn";
import { full, simple } from "acorn-walk";
import { calleeOf, namespaces, type WrappedModule, wrappedModules } from "./bundle-outline.ts";

interface Constant {
  readonly name: string;
  /** The expression that sets it. One that destructures is shared by several constants. */
  readonly definition: AnyNode;
  /** Code that must run before the definition. */
  readonly prelude?: string;
}

interface Edit extends Pick<Node, "start" | "end"> {
  readonly text: string;
}

/**
 * A constant's initializer must have no effect that others rely on, and must not depend on when it runs.
 *
 * @param code an ES module from esbuild without exports, whose identifiers are not minified
 * @returns code that leaves much for tree shaking to remove
 */
export function deferConstants(code: string): string {
  const program = parse(code, { ecmaVersion: "latest", sourceType: "module" });
  const modules = wrappedModules(program);
  const objects = namespaces(program);
  const constants: readonly Constant[] = [
    ...constantsOf(program, modules),
    ...objects.map(({ fill, name }) => ({ name, definition: fill, prelude: `${name}={},` })),
  ];
  const literals = constants.filter(({ definition }) => isLiteral(definition));
  const deferred = constants.filter(({ definition }) => !isLiteral(definition));
  const definitions = new Set(constants.map(({ definition }) => definition));
  const edits = sorted([...readEdits(program, deferred), ...importEdits(program, modules, definitions)]);
  const removals = [...definitions, ...objects.map(({ empty }) => empty)].map((node) => edit(node, "void 0"));
  const unused = [...modules.values()].filter((each) => !hasEffects(each, modules, definitions));
  const start = code.startsWith("#!") ? code.indexOf("\n") : 0;
  return [
    code.slice(0, start),
    ...literals.map(({ definition }) => `var ${code.slice(definition.start, definition.end)};`),
    ...deferred.map(
      ({ definition, name, prelude = "" }, index) =>
        `function make$${index}(){return ${prelude}(${applyEdits(code, definition, edits)}),${name}}`,
    ),
    applyEdits(
      code,
      { ...program, start },
      sorted([...removals, ...unused.map(({ wrapper }) => edit(wrapper, "void 0")), ...edits]),
    ),
  ].join("\n");
}

/** A constant's name is bound exactly twice in the bundle, by `var` and by its definition. So nothing reassigns or shadows it. */
function constantsOf(program: Node, modules: ReadonlyMap<string, WrappedModule>): readonly Constant[] {
  const bindings = Map.groupBy(boundNames(program), (name) => name);
  return [...modules.values()]
    .flatMap(({ isAsync, steps }) => (isAsync ? [] : steps))
    .flatMap((step) => {
      if (step.type !== "AssignmentExpression" || step.operator !== "=") return [];
      const names = step.left.type === "Identifier" ? [step.left.name] : boundNames(step.left);
      const isConstant =
        step.left.type !== "MemberExpression" && names.every((name) => bindings.get(name)?.length === 2);
      return isConstant ? names.map((name) => ({ name, definition: step })) : [];
    });
}

/** The names of variables, once for each place that declares or changes them. */
function boundNames(root: Node): readonly string[] {
  const names: string[] = [];
  const add = (node: AnyNode): void => void (node.type === "Identifier" && names.push(node.name));
  simple(root, {
    Pattern: add,
    UpdateExpression: ({ argument }) => add(argument),
    ForInStatement: ({ left }) => add(left),
    ForOfStatement: ({ left }) => add(left),
  });
  return names;
}

/** Deferring a number or a string would cost more than it saves. */
function isLiteral(definition: AnyNode): boolean {
  return (
    definition.type === "AssignmentExpression" &&
    definition.right.type === "Literal" &&
    !definition.right.regex
  );
}

function readEdits(program: Node, constants: readonly Constant[]): readonly Edit[] {
  const byName = new Map(constants.map(({ definition, name }, index) => [name, { definition, index }]));
  const edits = new Map<number, Edit>();
  const rewrite = (node: AnyNode, isShorthand: boolean): void => {
    if (node.type !== "Identifier") return;
    const { definition, index } = byName.get(node.name) ?? {};
    // A definition may read its own variable, as a compiled enum does.
    if (definition === undefined || (definition.start <= node.start && node.end <= definition.end)) return;
    const key = isShorthand ? `${node.name}:` : "";
    edits.set(node.start, edit(node, `${key}(${node.name}??make$${index}())`));
  };
  simple(program, {
    Identifier: (node) => rewrite(node, false),
    Property: ({ shorthand, value }) => rewrite(value, shorthand),
  });
  return [...edits.values()];
}

/** Most modules have nothing left to run. An import of one goes straight to those of its dependencies that do. */
function importEdits(
  program: Node,
  modules: ReadonlyMap<string, WrappedModule>,
  definitions: ReadonlySet<AnyNode>,
): readonly Edit[] {
  const kept = new Set([...modules.values()].filter((each) => hasEffects(each, modules, definitions)));
  const callsFor = (name: string, visited: Set<string>): readonly string[] => {
    const imported = modules.get(name);
    if (imported === undefined || visited.has(name)) return [];
    visited.add(name);
    return kept.has(imported)
      ? [`${name}()`]
      : imported.steps.flatMap((step) => callsFor(calleeOf(step), visited));
  };
  const edits: Edit[] = [];
  full(program, (node) => {
    const name = calleeOf(node);
    if (modules.has(name)) edits.push(edit(node, `(${callsFor(name, new Set()).join(",") || "void 0"})`));
  });
  return edits;
}

function hasEffects(
  { isAsync, steps }: WrappedModule,
  modules: ReadonlyMap<string, WrappedModule>,
  definitions: ReadonlySet<AnyNode>,
): boolean {
  return isAsync || steps.some((step) => !definitions.has(step) && !modules.has(calleeOf(step)));
}

function edit({ end, start }: Node, text: string): Edit {
  return { start, end, text };
}

function sorted(edits: readonly Edit[]): readonly Edit[] {
  return edits.toSorted((one, other) => one.start - other.start || other.end - one.end);
}

/** The new code of a node. @param edits sorted; one that lies inside another is skipped */
function applyEdits(code: string, node: Node, edits: readonly Edit[]): string {
  let result = "";
  let position = node.start;
  for (const { end, start, text } of edits) {
    if (start >= node.end) break;
    if (start < position) continue;
    result += code.slice(position, start) + text;
    position = end;
  }
  return result + code.slice(position, node.end);
}
