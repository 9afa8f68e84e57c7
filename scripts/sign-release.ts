// The only program that gets the release key. It must not import a package, or run anything from the release.
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { DEFAULT_KEY_FILE, readKeyFile } from "./release/key-file.ts";
import { KEY_VARIABLE, openKeyring, PASSPHRASE_VARIABLE, releaseSigner } from "./release/release-key.ts";
import { runCommand } from "./release/run-command.ts";
import { signFolder } from "./release/sign-folder.ts";

const USAGE = `Usage: node scripts/sign-release.ts FOLDER [--to FOLDER] [--keys FILE]

Signs a release that npm run release has built. It needs only Node 26 and gpg, and builds and installs nothing.

  --to FOLDER  where the signed release goes; the same folder by default. A release that is there is replaced
  --keys FILE  the key lists; release-keys.json in the checkout by default

The release key comes from your gpg keyring, or from ${KEY_VARIABLE} and ${PASSPHRASE_VARIABLE}.
`;

await runCommand(async (scratchDirectory) => {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: {
      to: { type: "string" },
      keys: { type: "string", default: DEFAULT_KEY_FILE },
      help: { type: "boolean" },
    },
  });
  if (values.help) {
    process.stdout.write(USAGE);
    return;
  }
  const [from] = positionals;
  if (from === undefined || positionals.length > 1) throw new Error(`Expected one folder\n\n${USAGE}`);
  const chain = await readKeyFile(values.keys);
  const signer = await releaseSigner(chain, await openKeyring(process.env, join(scratchDirectory, "key")));
  const to = resolve(values.to ?? from);
  await signFolder(from, { to, chain, signer });
  console.log(`Signed ${to} with the key ${signer.fingerprint}.`);
});
