import { importedKey, type SigningKey, userKey } from "../package/signing-key.ts";

export const KEY_VARIABLE = "PI_CONTROLLER_SIGNING_KEY";
export const PASSPHRASE_VARIABLE = "PI_CONTROLLER_SIGNING_PASSPHRASE";
export const NEW_KEY_COMMAND = 'gpg --quick-generate-key "Pi-Controller releases" ed25519 sign never';

export interface KeyChoice {
  /** A key in the user's keyring. It takes precedence over the variables. */
  readonly name: string | undefined;
  /** The two variables are deleted from it, so that the build's programs do not inherit them. */
  readonly env: NodeJS.ProcessEnv;
  /** Is created for a key from the variables; the caller removes it. */
  readonly directory: string;
}

/**
 * Opens the key that signs a release. It never generates one, because nodes would refuse every later release without it.
 *
 * @throws Error if there is none, it cannot sign, or nodes could not rely on it
 */
export async function openReleaseKey(choice: KeyChoice): Promise<SigningKey> {
  const key = await chosenKey(choice);
  // Nodes verify only Ed25519, and apt stops updating when the copy of the key on a machine expires.
  if (!key.isPermanentEd25519) {
    throw new Error(
      `The key ${key.fingerprint} cannot sign releases: expected a primary Ed25519 key that signs and never expires. Create one with: ${NEW_KEY_COMMAND}`,
    );
  }
  // Reveals a wrong passphrase before the slow steps.
  await key.signDetached("");
  return key;
}

async function chosenKey({ name, env, directory }: KeyChoice): Promise<SigningKey> {
  const [secretKey = "", passphrase = ""] = [env[KEY_VARIABLE], env[PASSPHRASE_VARIABLE]];
  delete env[KEY_VARIABLE];
  delete env[PASSPHRASE_VARIABLE];
  if (name === "") throw new Error("--sign-with: expected the fingerprint or name of a gpg key");
  if (name !== undefined) return userKey(name);
  if (secretKey.trim() === "")
    throw new Error(`A release needs a signing key: pass --sign-with, or set ${KEY_VARIABLE}`);
  return importedKey(directory, secretKey, passphrase).catch((error: Error) => {
    throw new Error(
      `${KEY_VARIABLE}: expected the output of gpg --armor --export-secret-keys (${error.message})`,
    );
  });
}
