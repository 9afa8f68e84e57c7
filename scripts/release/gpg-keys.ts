// The signing scripts must not import a package, so gpg verifies for them what openpgp verifies on nodes.
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ReleaseKey } from "../../packages/features/upgrades/src/updates/key-chain.ts";
import { runProgram } from "../programs.ts";

const OPTIONS = ["--batch", "--no-autostart", "--ignore-time-conflict", "--ignore-valid-from"];
/** The end of gpg's VALIDSIG line (doc/DETAILS) for version 4, EdDSA, SHA-512 and a binary document. */
const SIGNATURE_KIND = "4 0 22 10 00";

/** The `KeyReader` of the release scripts. */
export async function readKeyWithGpg(armoured: string): Promise<ReleaseKey | undefined> {
  await using home = await mkdtempDisposable(join(tmpdir(), "gpg-"));
  const listed = await gpg(home.path, ["--with-colons", "--show-keys"], armoured);
  const fingerprint = /^pub:.*:ed25519:.*\nfpr:+([0-9A-F]{40}):/.exec(listed)?.[1];
  if (fingerprint === undefined) return undefined;
  return {
    fingerprint,
    armoured,
    async hasSigned(text, signature) {
      await using home = await mkdtempDisposable(join(tmpdir(), "gpg-"));
      await writeFile(join(home.path, "signature"), signature);
      await gpg(home.path, ["--import"], armoured);
      const status = await gpg(home.path, ["--status-fd", "1", "--verify", "signature", "-"], text);
      return new RegExp(`^\\[GNUPG:] VALIDSIG ${fingerprint}( \\S+){3} ${SIGNATURE_KIND} `, "m").test(status);
    },
  };
}

/** @returns its output, which is all that counts: gpg also fails for a valid signature of an expired key */
async function gpg(home: string, args: readonly string[], input: string): Promise<string> {
  const command = ["gpg", "--homedir", home, ...OPTIONS, ...args];
  const { stdout } = await runProgram(command, { directory: home, input, debianPackage: "gnupg" });
  return stdout.toString();
}
