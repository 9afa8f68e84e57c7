// The OpenPGP key that signs a package repository, as apt requires.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { runProgram } from "../programs.ts";

export interface SigningKey {
  /** 40 hexadecimal digits. */
  readonly fingerprint: string;
  /** As text (ASCII armour). */
  readonly publicKey: string;
  /** Whether the primary key is an Ed25519 key that can sign here, and that does not expire. */
  readonly isPermanentEd25519: boolean;
  /** @returns the text with the signatures around it, as in `InRelease` */
  readonly sign: (text: string) => Promise<string>;
  /** @returns an armoured signature of the text's exact bytes */
  readonly signDetached: (text: string) => Promise<string>;
}

export interface Keyring {
  /** Lists its secret keys. */
  readonly fingerprints: () => Promise<readonly string[]>;
  /** @param name as gpg knows it, such as a fingerprint. @throws Error unless exactly one secret key matches */
  readonly key: (name: string) => Promise<SigningKey>;
}

/** Runs gpg on one keyring. @returns its output @throws Error with its message */
type Gpg = (args: readonly string[], input?: string) => Promise<string>;

/** The directory of the generated key. It is outside the repository, since it has to outlive checkouts. */
export function ownKeyDirectory(): string {
  const data = process.env.XDG_DATA_HOME ?? join(homedir(), ".local", "share");
  return join(data, "pi-controller", "signing-key");
}

export const userKeyring: Keyring = keyringOf(gpg);

/** Uses the key in a directory; makes one when there is none yet. */
export async function keptKey(directory: string): Promise<SigningKey> {
  if (!existsSync(directory)) await makeKey(directory);
  return keyOf(gpgIn(directory));
}

/**
 * Uses the output of `gpg --armor --export-secret-keys`.
 *
 * @param directory is created for the key and its passphrase; the caller removes it
 * @throws Error if the text has no secret key
 */
export async function importedKeyring(
  directory: string,
  secretKey: string,
  passphrase: string,
): Promise<Keyring> {
  mkdirSync(directory, { mode: 0o700 });
  // Other users of the machine could see a command line.
  const file = join(directory, "passphrase");
  writeFileSync(file, `${passphrase}\n`, { mode: 0o600 });
  const run = gpgIn(directory, ["--pinentry-mode", "loopback", "--passphrase-file", file]);
  // gpg quotes the lines that it cannot parse.
  await run(["--import"], secretKey).catch(() => {
    throw new Error("gpg cannot import the key");
  });
  const keyring = keyringOf(run);
  if ((await keyring.fingerprints()).length === 0) throw new Error("it has no secret key");
  return keyring;
}

function keyringOf(run: Gpg): Keyring {
  return {
    fingerprints: async () => fingerprintsIn(await run(["--with-colons", "--list-secret-keys"])),
    key: (name) => keyOf(run, name),
  };
}

/** The primary keys in gpg's listing. */
function fingerprintsIn(listed: string): readonly string[] {
  return listed.split(/^sec:/m).flatMap((key) => /^fpr:+([0-9A-F]{40}):/m.exec(key)?.[1] ?? []);
}

async function makeKey(directory: string): Promise<void> {
  mkdirSync(dirname(directory), { recursive: true });
  // Renamed into place only when complete.
  const unfinished = mkdtempSync(`${directory}-`);
  try {
    const run = gpgIn(unfinished, ["--passphrase", "", "--pinentry-mode", "loopback"]);
    await run(["--quick-generate-key", "Pi-Controller packages", "ed25519", "sign", "never"]);
    renameSync(unfinished, directory);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
}

async function keyOf(run: Gpg, name?: string): Promise<SigningKey> {
  const names = name === undefined ? [] : ["--", name];
  const listed = await run(["--with-colons", "--list-secret-keys", ...names]).catch((error: Error) => {
    throw new Error(`Cannot open the secret key ${name ?? "for packages"}. ${error.message}`, {
      cause: error,
    });
  });
  const [fingerprint, other] = fingerprintsIn(listed);
  if (other !== undefined && name !== undefined)
    throw new Error(`Several gpg keys match "${name}". Give a fingerprint`);
  if (fingerprint === undefined) throw new Error("gpg has no secret key to sign packages with");
  // The fields are described in GnuPG's doc/DETAILS. `#` marks a key whose secret part is kept elsewhere.
  const fields = /^sec:.*/m.exec(listed)?.[0].split(":") ?? [];
  const [expiry, capabilities = "", storage, curve] = [fields[6], fields[11], fields[14], fields[16]];
  const primarySigns = capabilities.includes("s") && storage !== "#";
  // Without `!`, gpg prefers a subkey, which machines that got the key earlier do not know.
  const signer = ["--local-user", primarySigns ? `${fingerprint}!` : fingerprint, "--digest-algo", "SHA512"];
  return {
    fingerprint,
    publicKey: await run(["--armor", "--export-options", "export-minimal", "--export", fingerprint]),
    isPermanentEd25519: primarySigns && curve === "ed25519" && expiry === "",
    sign: (text) => run([...signer, "--clearsign"], text),
    signDetached: (text) => run([...signer, "--armor", "--no-textmode", "--detach-sign"], text),
  };
}

/** gpg starts an agent for each home directory and would leave it running, so each call ends it. */
function gpgIn(directory: string, options: readonly string[] = []): Gpg {
  return async (args, input) => {
    try {
      return await gpg(["--homedir", directory, ...options, ...args], input);
    } finally {
      const command = ["gpgconf", "--homedir", directory, "--kill", "gpg-agent"];
      await runProgram(command, { directory: "/", debianPackage: "gnupg" });
    }
  };
}

async function gpg(args: readonly string[], input = ""): Promise<string> {
  const command = ["gpg", "--batch", "--quiet", "--no-permission-warning", ...args];
  const { code, stdout, stderr } = await runProgram(command, {
    directory: "/",
    input,
    debianPackage: "gnupg",
  });
  if (code !== 0) throw new Error(`gpg has failed: ${stderr.trim()}`);
  return stdout.toString();
}
