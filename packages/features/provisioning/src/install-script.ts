import { readFile } from "node:fs/promises";
import { MeshError } from "@pi-controller/schema";

/** @throws MeshError FAILED_PRECONDITION on a node without the Debian package's files */
export function readPackagedScript(path: string): Promise<string> {
  return readFile(path, "utf8").catch((error: unknown) => {
    const message = "This node was not installed from the Debian package: use another node";
    throw new MeshError("FAILED_PRECONDITION", message, { cause: error });
  });
}

/**
 * Fills in a script's variables, each of which has a line of its own, such as `made=0`.
 *
 * @throws MeshError INVALID_ARGUMENT for a value that the shell would interpret
 */
export function fillScript(script: string, values: Readonly<Record<string, string>>): string {
  return Object.entries(values).reduce((text, [name, value]) => {
    if (value.includes("'")) {
      throw new MeshError("INVALID_ARGUMENT", `${name} must not contain quotation marks`);
    }
    const line = new RegExp(`^${name}=.*$`, "m");
    if (!line.test(text)) throw new MeshError("INTERNAL", `The install script has no line for ${name}`);
    return text.replace(line, () => `${name}='${value}'`);
  }, script);
}
