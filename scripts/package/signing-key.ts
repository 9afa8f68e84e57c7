// The OpenPGP key that signs a package repository, as apt requires.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { runProgram } from "../programs.ts";

export interface SigningKey {
  /** 40 hexadecimal digits. */
  readonly fingerprint: string;
  /** As text (ASCII armour). */
  readonly publicKey: string;
  /** @returns the text with the signature around it, as `InRelease` has it */
  readonly sign: (text: string) => Promise<string>;
}

/** The directory of the generated key. It is outside the repository, since it has to outlive checkouts. */
export function ownKeyDirectory(): string {
  const data = process.env.XDG_DATA_HOME ?? join(homedir(), ".local", "share");
  return join(data, "pi-controller", "signing-key");
}

/** A key of the user's own. @param name as gpg knows it: fingerprint or e-mail address. @throws Error when it has none */
export function userKey(name: string): Promise<SigningKey> {
  return keyOf([], name);
}

/** Uses the key in a directory; makes one when there is none yet. */
export async function keptKey(directory: string): Promise<SigningKey> {
  if (!existsSync(directory)) await makeKey(directory);
  const home = ["--homedir", directory];
  try {
    const { sign, ...key } = await keyOf(home);
    return { ...key, sign: (text) => endingAgent(directory, () => sign(text)) };
  } finally {
    await endAgent(directory);
  }
}

async function makeKey(directory: string): Promise<void> {
  mkdirSync(dirname(directory), { recursive: true });
  // Renamed into place only when complete.
  const unfinished = mkdtempSync(`${directory}-`);
  try {
    const options = ["--homedir", unfinished, "--passphrase", "", "--pinentry-mode", "loopback"];
    await endingAgent(unfinished, () =>
      gpg([...options, "--quick-generate-key", "Pi-Controller packages", "ed25519", "sign", "never"]),
    );
    renameSync(unfinished, directory);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
  }
}

async function keyOf(home: readonly string[], name?: string): Promise<SigningKey> {
  const wanted = name === undefined ? [] : [name];
  const listed = await gpg([...home, "--with-colons", "--list-secret-keys", ...wanted]);
  const [, fingerprint] = /^fpr:+([0-9A-F]{40}):/m.exec(listed) ?? [];
  if (fingerprint === undefined) throw new Error("gpg has no secret key to sign packages with");
  return {
    fingerprint,
    publicKey: await gpg([...home, "--armor", "--export-options", "export-minimal", "--export", fingerprint]),
    sign: (text) =>
      gpg([...home, "--local-user", fingerprint, "--digest-algo", "SHA512", "--clearsign"], text),
  };
}

async function gpg(args: readonly string[], input = ""): Promise<string> {
  const command = ["gpg", "--batch", "--quiet", "--no-permission-warning", ...args];
  const { code, stdout, stderr } = await runProgram(command, {
    directory: "/",
    input,
    debianPackage: "gnupg",
  });
  if (code !== 0) throw new Error(`gpg cannot sign packages: ${stderr.trim()}`);
  return stdout.toString();
}

async function endingAgent<Result>(directory: string, act: () => Promise<Result>): Promise<Result> {
  try {
    return await act();
  } finally {
    await endAgent(directory);
  }
}

/** gpg starts an agent for each home directory, and leaves it running. */
async function endAgent(directory: string): Promise<void> {
  const command = ["gpgconf", "--homedir", directory, "--kill", "gpg-agent"];
  await runProgram(command, { directory: "/", debianPackage: "gnupg" });
}
