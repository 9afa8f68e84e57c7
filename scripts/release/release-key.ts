import type { KeyChain } from "../../packages/features/upgrades/src/updates/key-chain.ts";
import { importedKeyring, type Keyring, type SigningKey, userKeyring } from "../package/signing-key.ts";
import { listForRelease } from "./key-file.ts";

export const KEY_VARIABLE = "PI_CONTROLLER_SIGNING_KEY";
export const PASSPHRASE_VARIABLE = "PI_CONTROLLER_SIGNING_PASSPHRASE";

/**
 * Opens the keys in the environment's variables, or else the user's keyring.
 *
 * @param directory is created for keys from the variables; the caller removes it
 * @throws Error if the variable is set to anything but keys
 */
export async function openKeyring(env: NodeJS.ProcessEnv, directory: string): Promise<Keyring> {
  const secretKeys = env[KEY_VARIABLE];
  if (secretKeys === undefined) return userKeyring;
  return importedKeyring(directory, secretKeys, env[PASSPHRASE_VARIABLE] ?? "").catch((error: Error) => {
    throw new Error(
      `${KEY_VARIABLE}: expected the output of gpg --armor --export-secret-keys (${error.message})`,
    );
  });
}

/** @throws Error if the keyring lacks the current release key, or the root was exported along with it */
export async function releaseSigner(chain: KeyChain, keyring: Keyring): Promise<SigningKey> {
  const { releaseKey, rootKey } = listForRelease(chain);
  const available = await keyring.fingerprints();
  if (keyring !== userKeyring && available.includes(rootKey.fingerprint))
    throw new Error(`${KEY_VARIABLE} contains the root key, which must stay offline. Replace the root`);
  return keyring.key(releaseKey.fingerprint);
}
