// Fields that hold the content of a file: scripts, keys, certificates and secret variables.
import { stat } from "node:fs/promises";
import { isAbsolute } from "node:path";
import { pathFrom, readTextFile, UsageError } from "@pi-controller/cli-kit";
import { readVariables } from "@pi-controller/schema";
import type { Field } from "./fields.ts";
import { ValueError } from "./value-error.ts";

/** One word with a folder or a usual extension. A job starts in an empty folder, so this cannot be meant as a command. */
const RELATIVE_PATH =
  /^(?:[\p{L}\d_.~-]+\/[^\s;|&<>$]+|[^\s;|&<>$]+\.(?:sh|bash|py|[cm]?js|pl|rb|pem|crt|csr))$/u;
const USE_BLOCK = 'To run it as a command on the node, put it on the line below "script: |"';

/** A value of one line, which is either the name of a file or the content itself. */
export class NameOrContent {
  readonly #text: string;
  readonly #path: string;

  /** @param file the file that has the value; left out for a flag */
  constructor(text: string, file = "") {
    this.#text = text;
    this.#path = pathFrom(file, text);
  }

  /** @throws UsageError if it names a file that is missing or unreadable */
  async read(field: Field): Promise<unknown> {
    const isScript = field.flag === "script";
    // An absolute path names a program on the node, also when pictl runs on that node.
    if (isScript && isAbsolute(this.#text)) return this.#text;
    const exists = (await stat(this.#path).catch(() => undefined))?.isFile() === true;
    if (exists) return valueInFile(this.#path, await readTextFile(this.#path), field);
    // An error about a missing file would repeat a secret.
    if (field.secret !== null || !RELATIVE_PATH.test(this.#text)) return this.#text;
    throw new ValueError(
      `names the file ${this.#path}, which does not exist${isScript ? `. ${USE_BLOCK}` : ""}`,
    );
  }
}

/** The field's value for the text of a file. @throws UsageError for a faulty list of variables */
export function valueInFile(path: string, text: string, { type }: Field): string | Record<string, string> {
  if (type.kind !== "entries") return text;
  if (text.trim() === "{}") return {};
  const name = path === "-" ? "standard input" : path;
  const variables = readVariables(text, (message) => new UsageError(`${name}, ${message}`));
  if (Object.keys(variables).length > 0) return variables;
  throw new UsageError(`${name} has no NAME=VALUE lines. To remove all secrets, write {} in it`);
}
