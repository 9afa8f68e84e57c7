import { build } from "vite";
import { BROWSERS } from "./browsers.ts";

/**
 * Builds one classic script that shares no chunk with the page.
 *
 * @param define expressions that replace global names
 */
export async function classicScript(entry: string, define: Record<string, string> = {}): Promise<string> {
  const result = await build({
    configFile: false,
    publicDir: false,
    logLevel: "warn",
    define,
    build: { write: false, target: BROWSERS, lib: { entry, formats: ["iife"], name: "script" } },
  });
  const [first] = [result].flat();
  if (first === undefined || !("output" in first)) throw new Error(`${entry} was not built`);
  return first.output[0].code;
}
