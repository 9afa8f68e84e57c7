import { withoutSecrets } from "./actions/run-checked.ts";

/** Colours and cursor movements (CSI), and window titles and links (OSC). */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is removed
const ESCAPE_SEQUENCES = /\u001b(?:\[[0-?]*[ -/]*[@-~]|\][^\u0007\u001b]*(?:\u0007|\u001b\\))/g; // oxlint-disable-line no-control-regex
/** Control characters other than tabs and newlines, and marks that reverse the direction of text. */
const UNSAFE = /[^\P{Cc}\t\n]|[\u202a-\u202e\u2066-\u2069]/gu;
/** An unclaimed peer logs its set-up code on purpose, for those who can log in to its machine. */
const SETUP_CODE = /("setupCode":"|#setup=|Set-up code:? +)[\w-]+/g;

/** Makes a program's output safe to show and to pass on: no terminal escapes, and none of the mesh's own secrets. */
export function cleanText(text: string): string {
  const printable = text
    .replace(ESCAPE_SEQUENCES, "")
    .replaceAll("\r\n", "\n")
    .trimEnd()
    .replace(UNSAFE, "\ufffd");
  return withoutSecrets(printable).replace(SETUP_CODE, "$1(secret)");
}
