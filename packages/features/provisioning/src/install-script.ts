import { MeshError } from "@pi-controller/schema";

/**
 * Fills in the install script's variables, each of which has a line of its own, such as `made=0`.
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
