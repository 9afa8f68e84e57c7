// Small changes to the text of pictl's bundle, each of which shortens its start.
import { parse } from "acorn";
import { simple } from "acorn-walk";

/**
 * cli-kit's `command(listNodes, options)` reads only the procedure's name. With the name in its place, declaring a feature's
 * commands builds no schemas.
 *
 * @throws Error if that function has changed
 */
export function withProcedureNames(code: string): string {
  const declaration = /function (\w+)\((\w+),\w+\)\{return\{procedures:\[\2\]\.flat\(\)\.map\(\(\{name\b/;
  const [, command] = declaration.exec(code) ?? [];
  if (command === undefined) throw new Error("The bundle lacks cli-kit's function `command`");
  const definitions = code.matchAll(/(\w+)=\w*[pP]rocedure\d*\(\{(?:\.\.\.\w+,)*(name:"[^"]+"),/g);
  const names = new Map([...definitions].map(([, variable, name]) => [variable, `{${name}}`]));
  const firstArgument = new RegExp(String.raw`(?<=[^\w.$]${command}\()(\w+|\[[\w,]+\])(?=,)`, "g");
  return code.replace(firstArgument, (list) =>
    list.replace(/\w+/g, (variable) => names.get(variable) ?? variable),
  );
}

/** Escapes the characters that esbuild leaves in patterns and raw strings. A single one makes decoding the file many times slower. */
export function asAscii(code: string): string {
  const patterns: { start: number; end: number }[] = [];
  const rawTexts: typeof patterns = [];
  simple(parse(code, { ecmaVersion: "latest", sourceType: "module" }), {
    Literal(node) {
      if (node.regex) patterns.push(node);
    },
    TaggedTemplateExpression({ quasi, tag }) {
      if (code.slice(tag.start, tag.end) === "String.raw") rawTexts.push(...quasi.quasis);
    },
  });
  return code.replace(/(?<!\\)[\u0080-\uffff]/g, (character, at: number) => {
    const isIn = (nodes: typeof patterns) => nodes.some(({ end, start }) => start <= at && at < end);
    const escaped = `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
    if (isIn(patterns)) return escaped;
    return isIn(rawTexts) ? `\${"${escaped}"}` : character;
  });
}
