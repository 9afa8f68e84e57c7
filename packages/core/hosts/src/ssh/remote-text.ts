import { stripVTControlCharacters } from "node:util";
import { withoutSecrets } from "../actions/run-checked.ts";

const MAX_QUOTED_CHARACTERS = 300;

/** Prepares another machine's output for an error message: one line, without secrets, and only its end if it is long. */
export function quoteRemote(text: string, secrets: readonly string[] = []): string {
  const plain = stripVTControlCharacters(withoutSecrets(text, secrets));
  const line = plain.replaceAll(/[\s\p{Cc}]+/gu, " ").trim();
  return line.length > MAX_QUOTED_CHARACTERS ? `…${line.slice(-MAX_QUOTED_CHARACTERS)}` : line;
}

/** Recognizes the wording of OpenSSH, PAM and sudo for an account that has to be repaired on the machine itself. */
export function accountProblem(text: string, account: string): string | undefined {
  if (/password (has |is )?expired|password change required|required to change your password/i.test(text)) {
    return `The password of ${account} has expired: log in with ssh once and change it`;
  }
  if (/account (has )?expired/i.test(text)) return `The account ${account} has expired`;
  return undefined;
}
