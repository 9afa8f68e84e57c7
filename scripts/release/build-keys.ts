import { existsSync } from "node:fs";
import {
  type KeyChain,
  namesKey,
  type ReleaseKey,
} from "../../packages/features/upgrades/src/updates/key-chain.ts";
import { type Keyring, type SigningKey, userKeyring } from "../package/signing-key.ts";
import { DEFAULT_KEY_FILE, listForRelease, publicKeyOf, readKeyFile } from "./key-file.ts";
import { KEY_VARIABLE, openKeyring, PASSPHRASE_VARIABLE, releaseSigner } from "./release-key.ts";

export interface BuildKeys {
  /** Empty for a publisher without a root. */
  readonly chain: KeyChain;
  /** The only key of such a publisher. */
  readonly keyWithoutRoot?: ReleaseKey;
  /** Left out if the release is signed later. */
  readonly signer?: SigningKey;
}

export interface KeyChoice {
  readonly keyFile?: string | undefined;
  /** A key in the user's keyring. It takes precedence over the variables. */
  readonly keyName?: string | undefined;
  /** The two variables are deleted from it, so that the build's programs do not inherit them. */
  readonly env: NodeJS.ProcessEnv;
  /** Is created for keys from the variables; the caller removes it. */
  readonly directory: string;
}

/** Finds the keys for `npm run release`. @throws Error if they could not sign a release that nodes accept */
export async function openBuildKeys(choice: KeyChoice, defaultFile = DEFAULT_KEY_FILE): Promise<BuildKeys> {
  const { keyFile, keyName } = choice;
  const keyring = await takeKeyring(choice);
  const hasLists = keyring === undefined || keyFile !== undefined || existsSync(defaultFile);
  const chain = hasLists ? await readKeyFile(keyFile ?? defaultFile) : [];
  if (keyring === undefined) {
    listForRelease(chain);
    return { chain };
  }
  const key = await keyring.key(keyName ?? (await keyring.fingerprints())[0] ?? "");
  const publicKey = await publicKeyOf(keyName === undefined ? KEY_VARIABLE : "--sign-with", key);
  // Reveals a wrong passphrase before the slow steps.
  await key.signDetached("");
  if (namesKey(chain, publicKey)) return { chain, signer: await releaseSigner(chain, keyring) };
  if (keyFile !== undefined) throw new Error(`--keys: ${keyFile} does not list the key ${key.fingerprint}`);
  // Any lists in the checkout are another publisher's.
  return { chain: [], keyWithoutRoot: publicKey, signer: key };
}

async function takeKeyring({ directory, env, keyName }: KeyChoice): Promise<Keyring | undefined> {
  const given = { ...env };
  delete env[KEY_VARIABLE];
  delete env[PASSPHRASE_VARIABLE];
  if (keyName !== undefined) return userKeyring;
  return given[KEY_VARIABLE] === undefined ? undefined : openKeyring(given, directory);
}
