// Reads the structure of a bundle from esbuild. A module that an `import()` reaches looks like this there:
//
//   var a_exports = {}; __export(a_exports, { x: () => x });
//   var x, init_a = __esm({ "a.ts"() { init_b(), x = value, otherEffect(); } });
import type { AnyNode, CallExpression, Program } from "acorn";

export interface WrappedModule {
  /** The call of `__esm`. */
  readonly wrapper: CallExpression;
  readonly isAsync: boolean;
  /** Its top-level statements, with comma expressions split into their parts. */
  readonly steps: readonly AnyNode[];
}

/** The wrapped modules, by the names of their initializers. */
export function wrappedModules({ body }: Program): ReadonlyMap<string, WrappedModule> {
  const modules = new Map<string, WrappedModule>();
  for (const { id, init } of body.flatMap((each) =>
    each.type === "VariableDeclaration" ? each.declarations : [],
  )) {
    if (id.type !== "Identifier" || init?.type !== "CallExpression" || calleeOf(init) !== "__esm") continue;
    const [table] = init.arguments;
    const method = table?.type === "ObjectExpression" ? table.properties[0] : undefined;
    if (method?.type !== "Property" || method.value.type !== "FunctionExpression")
      throw new Error(`esbuild has wrapped ${id.name} in an unknown way`);
    modules.set(id.name, {
      wrapper: init,
      isAsync: method.value.async,
      steps: method.value.body.body.flatMap(stepsOf),
    });
  }
  return modules;
}

/** The calls of `__export` that fill the objects behind `import * as`, each with the object's name and its empty initial value. */
export function namespaces({ body }: Program): readonly { name: string; empty: AnyNode; fill: AnyNode }[] {
  return body.flatMap((statement, index) => {
    const before = body[index - 1];
    const [fill] = stepsOf(statement);
    if (fill === undefined || calleeOf(fill) !== "__export" || before?.type !== "VariableDeclaration")
      return [];
    const { id, init } = before.declarations.at(-1) ?? {};
    return id?.type === "Identifier" && init?.type === "ObjectExpression"
      ? [{ name: id.name, empty: init, fill }]
      : [];
  });
}

/** The name of the function that a node calls; empty for any other node. */
export function calleeOf(node: AnyNode): string {
  return node.type === "CallExpression" && node.callee.type === "Identifier" ? node.callee.name : "";
}

function stepsOf(statement: AnyNode): readonly AnyNode[] {
  if (statement.type !== "ExpressionStatement") return [statement];
  const { directive, expression } = statement;
  if (directive !== undefined) return [];
  return expression.type === "SequenceExpression" ? expression.expressions : [expression];
}
