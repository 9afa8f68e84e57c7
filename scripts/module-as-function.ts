// Rewrites one of esbuild's chunks as a function for chunk-loader.ts. esbuild's own CommonJS format cannot split code, and puts
// every import behind a getter. This relies on the form of its output: imports come first, exports are one list or a default,
// and no inner variable has the name of a top-level one.
import { basename, dirname, join } from "node:path";
import { type Identifier, type ImportDeclaration, type Literal, type Node, type Program, parse } from "acorn";
import { ancestor } from "acorn-walk";

export interface ConvertedModule {
  /** Of a function that takes `__bundle`, and returns the module's exports. */
  readonly body: string;
  /** The exports that may change after the module has run. Importers read these at each use, and copy all others. */
  readonly liveExports: ReadonlySet<string>;
  /** The chunks that it imports, directly or not. */
  readonly dependencies: ReadonlySet<string>;
}

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

interface Imports {
  readonly edits: readonly Edit[];
  /** The expression that reads each live import, by its local name. */
  readonly live: ReadonlyMap<string, string>;
  readonly dependencies: ReadonlySet<string>;
}

/** The name by which the loader knows a chunk. It has a hash, so a peer cannot mix the chunks of two versions. */
export function chunkName(file: string): string {
  return basename(file, ".js");
}

/**
 * @param convert gives the result for a chunk that this one imports
 * @throws Error if the module has a static import of anything but a chunk
 */
export function moduleAsFunction(
  file: string,
  code: string,
  convert: (file: string) => ConvertedModule,
): ConvertedModule {
  const program = parse(code, { ecmaVersion: "latest", sourceType: "module" });
  const declarations = program.body.filter((node) => node.type === "ImportDeclaration");
  const imports = rewriteImports(file, declarations, convert);
  const exports = rewriteExports(program);
  const { changed, edits } = rewriteExpressions(program, imports.live);
  const liveExports = new Set<string>();
  const properties = [...exports.locals].map(([name, local]) => {
    if (!changed.has(local) && !imports.live.has(local)) return property(name, local);
    liveExports.add(name);
    return `get${JSON.stringify(name)}(){return ${imports.live.get(local) ?? local}}`;
  });
  const statements = applyEdits(code, [...imports.edits, ...exports.edits, ...edits]);
  // Without a prototype, V8 makes one hash table instead of a hidden class for each property.
  const body = `${statements}\n;return{${["__proto__:null", ...properties].join()}}`;
  return { body, liveExports, dependencies: imports.dependencies };
}

function rewriteImports(
  file: string,
  declarations: readonly ImportDeclaration[],
  convert: (file: string) => ConvertedModule,
): Imports {
  const live = new Map<string, string>();
  const dependencies = new Set<string>();
  const edits = declarations.map(({ end, source, specifiers, start }) => {
    const from = nameOf(source);
    if (!from.startsWith(".")) throw new Error(`${file} imports ${from}, which is not part of the bundle`);
    const chunk = join(dirname(file), from);
    const imported = convert(chunk);
    const load = `__bundle.load("${chunkName(chunk)}")`;
    const copied: string[] = [];
    for (const specifier of specifiers) {
      if (specifier.type !== "ImportSpecifier") throw new Error(`${file} does not import ${from} by names`);
      const name = nameOf(specifier.imported);
      if (imported.liveExports.has(name)) live.set(specifier.local.name, `${load}[${JSON.stringify(name)}]`);
      else copied.push(property(name, specifier.local.name));
    }
    // esbuild also lists every indirect import, for its side effects.
    const evaluate = dependencies.has(chunk) ? "" : `${load};`;
    for (const dependency of [chunk, ...imported.dependencies]) dependencies.add(dependency);
    return { start, end, text: copied.length > 0 ? `var{${copied.join()}}=${load};` : evaluate };
  });
  return { edits, live, dependencies };
}

/** @returns also the variable behind each export */
function rewriteExports({ body }: Program): { edits: Edit[]; locals: Map<string, string> } {
  const locals = new Map<string, string>();
  const edits: Edit[] = [];
  for (const node of body) {
    if (node.type === "ExportNamedDeclaration" && !node.declaration && !node.source) {
      for (const { exported, local } of node.specifiers) locals.set(nameOf(exported), nameOf(local));
      edits.push({ start: node.start, end: node.end, text: "" });
    } else if (node.type === "ExportDefaultDeclaration") {
      locals.set("default", "__default");
      edits.push({ start: node.start, end: node.start + "export default".length, text: "var __default=" });
    }
  }
  return { edits, locals };
}

/**
 * Redirects `import()`, `import.meta` and live imports to the loader.
 *
 * @returns also the names that are assigned or declared inside functions
 */
function rewriteExpressions(
  program: Program,
  live: Imports["live"],
): { edits: Edit[]; changed: Set<string> } {
  const edits: Edit[] = [];
  const changed = new Set<string>();
  const noteChange = (target: Node, ancestors: readonly Node[]) => {
    // The name in a function's declaration counts as outside it.
    const isInside = (node: Node) =>
      /Function|PropertyDefinition/.test(node.type) && !("id" in node && node.id === target);
    if ("name" in target && ancestors.some(isInside)) changed.add(String(target.name));
  };
  ancestor(program, {
    Pattern: (node, _, ancestors) => noteChange(node, ancestors),
    UpdateExpression: ({ argument }, _, ancestors) => noteChange(argument, ancestors),
    ForInStatement: ({ left }, _, ancestors) => noteChange(left, ancestors),
    ForOfStatement: ({ left }, _, ancestors) => noteChange(left, ancestors),
    Identifier({ end, name, start }, _, ancestors) {
      const read = live.get(name);
      if (read === undefined) return;
      const parent = ancestors.at(-2);
      const key = parent !== undefined && "shorthand" in parent && parent.shorthand ? `${name}:` : "";
      // The comma keeps a call from getting the exports as `this`.
      edits.push({ start, end, text: `${key}(0,${read})` });
    },
    ImportExpression({ source, start }) {
      const target = source.type === "Literal" ? nameOf(source) : "";
      edits.push(
        target.startsWith(".")
          ? { start, end: source.end, text: `__bundle.importChunk("${chunkName(target)}"` }
          : { start, end: start + "import".length, text: "__bundle.importModule" },
      );
    },
    MetaProperty({ end, meta, start }) {
      if (meta.name === "import") edits.push({ start, end, text: "__bundle.meta" });
    },
  });
  return { edits, changed };
}

function nameOf(node: Identifier | Literal): string {
  return node.type === "Identifier" ? node.name : String(node.value);
}

function property(key: string, variable: string): string {
  return key === variable ? key : `${JSON.stringify(key)}:${variable}`;
}

function applyEdits(code: string, edits: readonly Edit[]): string {
  let result = "";
  let copied = 0;
  for (const { end, start, text } of edits.toSorted((a, b) => a.start - b.start)) {
    result += code.slice(copied, start) + text;
    copied = end;
  }
  return result + code.slice(copied);
}
