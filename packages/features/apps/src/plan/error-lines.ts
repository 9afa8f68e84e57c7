// Finds the line of a mistake in a Compose file. Compose names none, or first that of the block around it.
import { parseTypedYaml, type TypedNode } from "@pi-controller/runtime/yaml";
import type { AppFile, NodePlan } from "../contract/index.ts";
import { textOf } from "../files/index.ts";

/** Such as `validating compose.yaml: services.web Additional property prots is not allowed`. */
const SCHEMA_ERROR = /^validating (.+?): (\S*) (?:additional propert(?:y|ies) '?([^\s',]+))?/i;

/** The first syntax error of each file. Only for files that are refused anyway, since Compose has another parser. */
export function syntaxErrors(composeFiles: readonly AppFile[]): NodePlan["refusals"] {
  return composeFiles.flatMap((file) => {
    const { problems } = parseTypedYaml(textOf(file), []);
    const lines = problems.flatMap(({ line, message }) =>
      message.startsWith("cannot be parsed") ? line : [],
    );
    if (lines.length === 0) return [];
    const message = `${file.path}, line ${Math.min(...lines)} is not valid YAML. Check its indentation and quotes.`;
    return [{ cause: "file" as const, message }];
  });
}

/** @param error of Compose, with relative paths @returns it with the line of the key that it names, if there is one */
export function withLine(error: string, composeFiles: readonly AppFile[]): string {
  const [, name, path = "", unknownKey] = SCHEMA_ERROR.exec(error) ?? [];
  const file = composeFiles.find((each) => each.path === name);
  if (file === undefined) return error;
  const keys = [
    ...(["", "(root)"].includes(path) ? [] : path.split(".")),
    ...(unknownKey ? [unknownKey] : []),
  ];
  const line = lineOf(parseTypedYaml(textOf(file), []).root, keys);
  return line === undefined ? error : error.replace(`validating ${name}:`, () => `${name}, line ${line}:`);
}

function lineOf(node: TypedNode | undefined, [key, ...rest]: readonly string[]): number | undefined {
  const entry = node?.kind === "map" ? node.entries.find((each) => each.key === key) : undefined;
  const value = node?.kind === "list" ? node.items[Number(key)] : entry?.value;
  return rest.length === 0 ? (entry ?? value)?.line : lineOf(value, rest);
}
