import type { AppFile } from "../contract/index.ts";
import { textOf } from "./content.ts";
import { isWithin } from "./paths.ts";
import { composeFilesAmong, findReferences } from "./references.ts";

export interface SecretFile {
  readonly path: string;
  readonly text: string;
  /** Whether it consists of `NAME=VALUE` lines. Otherwise all of it is a secret. */
  readonly hasVariables: boolean;
  /** The names of images and services, and the mounts, that the Compose files spell out. */
  readonly publicNames: readonly string[];
}

const ENV_NAME = /(?:^|\/)\.env(?:\.[^/]*)?$|\.env$/;
const SECRET_NAME =
  /(?:^|\/)\.?(?:secrets?|credentials?|(?:ht)?passw(?:or)?ds?)(?:[./]|$)|\.(?:key|p12|pfx)$/i;

/**
 * The files that are never shown or exported: those of `env_file` and `secrets`, private keys, and files whose names say so,
 * such as `.env` and `secrets.yaml`.
 */
export function secretFilesOf(composeFiles: readonly string[], files: readonly AppFile[]): SecretFile[] {
  const references = findReferences(composeFiles, files, { withUnused: true });
  // Not at the top level, where the web UI would bundle it: old Safari has no lookbehind.
  const publicName =
    /\b(?:image|container_name): *\S+|^ *[\w.-]+:(?= *(?:\{|$))|(?<![\w./-])[\w./-]*:\/[\w.][\w./-]*|\b(?:source|target): *\S+/gm;
  const publicNames = composeFilesAmong(files, references).flatMap(
    (file) => textOf(file).match(publicName) ?? [],
  );
  return files.flatMap((file) => {
    const { path } = file;
    const text = textOf(file);
    const uses = references
      .filter((each) =>
        each.use === "secret" && each.place === "app" ? isWithin(path, each.path) : each.path === path,
      )
      .map(({ use }) => use);
    const hasVariables = uses.includes("variables") || ENV_NAME.test(path);
    const isSecret =
      hasVariables || uses.includes("secret") || SECRET_NAME.test(path) || text.includes("PRIVATE KEY-----");
    return isSecret ? [{ path, text, hasVariables, publicNames }] : [];
  });
}
