// The set-up code and the join token, which may be in the settings file, in files of their own, or in both.

import { CARD_ENDINGS, CARD_PLACES } from "@pi-controller/hosts";
import { decodeTyped, typedValue } from "@pi-controller/runtime";
import { parseJoinToken, parseSetupCode } from "@pi-controller/trust/crypto";
import type { CardFile, CardFiles, SECRET_FILES } from "./card-files.ts";

export type SecretName = (typeof SECRET_FILES)[number];

/** For each secret, the message for a wrong value, and a parser that gives equal secrets the same text. */
export const secretRules = {
  "setup-code": {
    expected: "setup-code: expected 20 letters and digits in groups of five",
    parse: parseSetupCode,
  },
  "join-token": {
    expected: "join-token: expected a join token, which starts with picjoin_",
    parse: (text: string) =>
      parseJoinToken(text) === undefined ? undefined : typedValue(text).replaceAll(/\s/g, ""),
  },
} as const;

export interface SecretFile extends CardFile {
  /** Undefined if the file holds no valid secret. */
  readonly value: string | undefined;
}

/** Reads every file on the card that is named after a secret, in the order in which they take precedence. */
export async function readSecretFiles(card: CardFiles, secret: SecretName): Promise<readonly SecretFile[]> {
  const files: SecretFile[] = [];
  for (const place of CARD_PLACES) {
    for (const name of CARD_ENDINGS.map((ending) => secret + ending)) {
      const bytes = await card.readBytes(`${place}/${name}`);
      if (bytes !== undefined)
        files.push({ place, name, value: secretRules[secret].parse(decodeTyped(bytes)) });
    }
  }
  return files;
}

/** Says why a value is ignored in favour of the one in `used`. */
export function conflictMessage(secret: SecretName, used: CardFile): string {
  return `${secret} was not used, because the file ${used.name} has a different one. Keep only one of the two`;
}
