// A three-way merge of variables. `apps set` does not change the owner's `.env`, so sending that file again must not revert it.
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Bundle, Override } from "../bundle.ts";
import type { AppFile } from "../contract/index.ts";
import { textOf, withContent } from "../files/index.ts";
import { readEnvFile, variablesOf, withVariable } from "../files/variables.ts";

export interface Overridden {
  readonly files: readonly AppFile[];
  readonly overrides: readonly Override[];
}

/** Applies the app's overrides to the files that the owner has sent. An override ends once the owner changes that variable there. */
export function withOverrides(sent: readonly AppFile[], current: Bundle | undefined): Overridden {
  const overrides = (current?.overrides ?? []).filter((override) => {
    const file = sent.find(({ path }) => path === override.file);
    // A file that was not sent is kept as it is, or dropped.
    return file === undefined || digestIn(file, override.name) === override.sent;
  });
  const files = sent.map((file) => {
    const names = overrides.filter((each) => each.file === file.path).map(({ name }) => name);
    const installed = current?.files.find(({ path }) => path === file.path);
    if (names.length === 0 || installed === undefined) return file;
    const values = variablesOf(textOf(installed));
    const text = names.reduce(
      (merged, name) => withVariable(merged, name, values.get(name) ?? null),
      textOf(file),
    );
    // Lines in another order would restart the app for nothing.
    const isSame =
      isDeepStrictEqual(variablesOf(text), values) &&
      isDeepStrictEqual(linesOf(text), linesOf(textOf(installed)));
    return isSame ? installed : withContent(file, text);
  });
  return { files, overrides };
}

/** The overrides after the named variables have been set or removed. @param edited the files with those changes */
export function overridesAfter(
  before: Overridden,
  names: readonly string[],
  edited: readonly AppFile[],
): Override[] {
  return edited.flatMap((file) => {
    const earlier = before.overrides.filter((each) => each.file === file.path);
    const unedited = before.files.find(({ path }) => path === file.path);
    const added = [...new Set(file === unedited ? [] : names)]
      .filter((name) => earlier.every((each) => each.name !== name))
      .map((name) => ({ file: file.path, name, sent: digestIn(unedited, name) }));
    return [...earlier, ...added].filter(({ name, sent }) => digestIn(file, name) !== sent);
  });
}

/** Equal values are not enough, because only Compose can resolve a variable from another file. */
function linesOf(text: string): Set<string> {
  return new Set(text.match(/\S.*/g));
}

/** A digest, so that a replaced password is not kept. */
function digestIn(file: AppFile | undefined, name: string): string | null {
  const entry = file && readEnvFile(textOf(file)).findLast((each) => each.name === name);
  return entry === undefined ? null : hash("sha256", entry.raw).slice(0, 16);
}
