// Adds the signatures to a built release. The build ran other people's code, so its folder is only read as data.
import { cpSync, existsSync, lstatSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  KEYS_FILE,
  type KeyChain,
  keysFileText,
  parseFields,
} from "../../packages/features/upgrades/src/updates/key-chain.ts";
import { filesIn } from "../files.ts";
import { signRepository } from "../package/sign-repository.ts";
import type { SigningKey } from "../package/signing-key.ts";
import { CHECKSUMS, CHECKSUMS_SIGNATURE, checksumsOf, writeChecksums } from "./checksums.ts";
import { replaceFolder } from "./replace-folder.ts";

export interface SigningOptions {
  /** May be the built folder itself. */
  readonly to: string;
  /** From the checkout, not from the build. */
  readonly chain: KeyChain;
  readonly signer: SigningKey;
}

/** @throws Error if the folder is not a complete release with these keys, leaving both folders as they were */
export async function signFolder(from: string, { chain, signer, to }: SigningOptions): Promise<void> {
  if (![CHECKSUMS, KEYS_FILE].every((name) => existsSync(join(from, name))))
    throw new Error(`${from} is not a release. Build one with npm run release`);
  // A link could get a secret published, or another file overwritten.
  const special = [...filesIn(from)].find((name) => !lstatSync(join(from, name)).isFile());
  if (special !== undefined) throw new Error(`${special} in ${from} is not a regular file`);
  await replaceFolder(to, async (directory) => {
    const read = (name: string): string => readFileSync(join(directory, name), "utf8");
    cpSync(realpathSync(from), directory, { recursive: true });
    if (read(KEYS_FILE) !== keysFileText(chain))
      throw new Error(`${from} was built with other key lists. Build it again`);
    if (read(CHECKSUMS) !== (await checksumsOf(directory)))
      throw new Error(`${from} has changed since it was built`);
    await addSignatures(directory, signer);
  });
}

/** Signs a complete release that is not being served yet. */
export async function addSignatures(directory: string, signer: SigningKey): Promise<void> {
  await signDescription(directory, signer);
  await signRepository(directory, signer);
  await writeChecksums(directory);
  const signature = await signer.signDetached(readFileSync(join(directory, CHECKSUMS), "utf8"));
  writeFileSync(join(directory, CHECKSUMS_SIGNATURE), signature);
}

/** Signs `update.json`. @throws Error if it holds another kind of text, such as a key list */
export async function signDescription(directory: string, signer: SigningKey): Promise<void> {
  const file = join(directory, "update.json");
  const fields = parseFields(readFileSync(file, "utf8"));
  const { description } = fields;
  if (typeof description !== "string" || parseFields(description).kind !== "pi-controller release")
    throw new Error("update.json does not describe a release");
  const signatures = [await signer.signDetached(description)];
  writeFileSync(file, `${JSON.stringify({ ...fields, signatures })}\n`);
}
