import { createHash } from "node:crypto";
import { cpSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join, relative } from "node:path";

/**
 * Copies the project out of the folder where npm has installed it, because Node does not run TypeScript under
 * node_modules. The copy is renewed whenever npm installs the project again.
 *
 * @returns {string} the copy's path
 */
export function workingCopy(installation) {
  const name = createHash("sha256").update(installation).digest("hex").slice(0, 12);
  const copy = join(homedir(), ".cache", "pi-controller", "installed", name);
  const mark = join(copy, "copied");
  // npm gives all files the same modification time, but cannot set this timestamp.
  const version = String(statSync(join(installation, "package.json")).ctimeMs);
  if (existsSync(mark) && readFileSync(mark, "utf8") === version) return copy;
  rmSync(copy, { recursive: true, force: true });
  const isOurs = (path) => relative(installation, path) !== "node_modules";
  cpSync(installation, copy, { recursive: true, filter: isOurs });
  writeFileSync(mark, version);
  return copy;
}
