// Learns what the sources say about their schemas: the names of constants, and the comments on constants and fields. So the
// OpenAPI document has both, and a peer keeps neither in memory. Load it with `--import`: it rewrites the modules that follow.
import { readFileSync } from "node:fs";
import { registerHooks, stripTypeScriptTypes } from "node:module";
import { type Comment, type Node, parse } from "acorn";
import { simple } from "acorn-walk";
import type { Constant, Schema, SourceNotes } from "../../packages/edges/http/src/openapi/source-notes.ts";

const REPOSITORY = new URL("../../", import.meta.url).href;
const PACKAGE = /^packages\/(?:\w+\/)?([\w-]+)\/src\/.+\.ts$/;

const constants = new Map<object, Constant>();
const fieldComments = new Map<object, string>();

export const sourceNotes: SourceNotes = { constants, fieldComments };

/** The rewritten modules call this. */
export function noteConstant(value: unknown, constant: Constant): unknown {
  // A second constant with the same definition is an alias.
  if (isSchema(value) && !constants.has(value.def)) constants.set(value.def, constant);
  return value;
}

/** The rewritten modules call this. @returns a copy of a schema, because other fields may have the same one */
export function noteField(value: unknown, comment: string): unknown {
  if (!isSchema(value)) return value;
  const copy = value.clone();
  fieldComments.set(copy, comment);
  return copy;
}

function isSchema(value: unknown): value is Schema {
  return typeof value === "object" && value !== null && "_zod" in value && "clone" in value;
}

/** Wraps each constant of a module, and each field or variant with a comment, in a call of the functions above. */
function withNotes(typeScript: string, packageName: string): string {
  // This leaves everything else where it is, including the comments.
  const code = stripTypeScriptTypes(typeScript);
  const comments: Comment[] = [];
  const program = parse(code, { ecmaVersion: "latest", sourceType: "module", onComment: comments });
  const commentAt = new Map(
    comments
      .filter(({ type, value }) => type === "Block" && value.startsWith("*"))
      .map(({ end, value }) => [end + code.slice(end).search(/\S/), textOf(value)]),
  );
  const insertions: (readonly [at: number, text: string])[] = [];
  const wrap = ({ end, start }: Node, call: string, note: unknown, prefix = "") =>
    insertions.push([start, `${prefix}$notes.${call}(`], [end, `, ${JSON.stringify(note)})`]);
  simple(program, {
    ArrayExpression({ elements }) {
      for (const option of elements) {
        const comment = option?.type === "CallExpression" ? commentAt.get(option.start) : undefined;
        if (option !== null && comment !== undefined) wrap(option, "noteField", comment);
      }
    },
    ObjectExpression({ properties }) {
      for (const property of properties) {
        const comment = commentAt.get(property.start);
        if (comment === undefined || property.type !== "Property") continue;
        if (property.method || property.kind !== "init") continue;
        const key = property.shorthand ? `${code.slice(property.start, property.end)}: ` : "";
        wrap(property.value, "noteField", comment, key);
      }
    },
  });
  for (const statement of program.body) {
    const declaration = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
    if (declaration?.type !== "VariableDeclaration") continue;
    for (const { id, init } of declaration.declarations) {
      if (id.type !== "Identifier" || init?.type !== "CallExpression" || !id.name.endsWith("Schema"))
        continue;
      wrap(init, "noteConstant", { name: id.name, packageName, comment: commentAt.get(statement.start) });
    }
  }
  const rewritten = insertions
    .toSorted(([one], [other]) => other - one)
    .reduce((text, [at, added]) => text.slice(0, at) + added + text.slice(at), code);
  return `import * as $notes from ${JSON.stringify(import.meta.url)};${rewritten}`;
}

function textOf(comment: string): string {
  return comment
    .replaceAll(/^\s*\*/gm, "")
    .replaceAll(/\s+/g, " ")
    .trim();
}

registerHooks({
  load(url, context, nextLoad) {
    const packageName = PACKAGE.exec(url.replace(REPOSITORY, ""))?.[1];
    if (packageName === undefined) return nextLoad(url, context);
    const source = readFileSync(new URL(url), "utf8");
    if (!/^import \* as z from "zod"|Schema = /m.test(source)) return nextLoad(url, context);
    return { format: "module", source: withNotes(source, packageName), shortCircuit: true };
  },
});
