// Runs on the offline computer that has the root key. It must not import a package.
import { existsSync, renameSync, writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { type KeyChain, keysFileText } from "../packages/features/upgrades/src/updates/key-chain.ts";
import { userKeyring } from "./package/signing-key.ts";
import {
  addKeyList,
  DAY_MS,
  DEFAULT_KEY_FILE,
  MIN_DAYS_LEFT,
  NEW_KEY_COMMAND,
  readKeyFile,
} from "./release/key-file.ts";
import { runCommand } from "./release/run-command.ts";

const DEFAULT_DAYS = 365;
const MAX_DAYS = 730;

const USAGE = `Usage: node scripts/release-keys.ts sign [--release-key KEY] [--root KEY] [--days DAYS] [--keys FILE]
       node scripts/release-keys.ts show [--keys FILE]

sign adds a key list to the file, signed with the root from your gpg keyring. show verifies the file, and prints its keys.
Both need only Node 26 and gpg. See docs/reference/release-keys.md.

  --release-key KEY  the key that signs releases from now on. Without it, the current one is renewed
  --root KEY         the key that signs key lists from now on
  --days DAYS        how long the release key is valid; ${DEFAULT_DAYS} by default
  --keys FILE        release-keys.json in the checkout by default

To create a key: ${NEW_KEY_COMMAND}
`;

function expiryAfter(text: string): number {
  const days = Number(text);
  if (Number.isInteger(days) && days > MIN_DAYS_LEFT && days <= MAX_DAYS) return Date.now() + days * DAY_MS;
  throw new Error(`--days: expected a whole number from ${MIN_DAYS_LEFT + 1} to ${MAX_DAYS}`);
}

function printChain(chain: KeyChain): void {
  for (const [index, { expiresAtMs, releaseKey, rootKey }] of chain.entries()) {
    const day = new Date(expiresAtMs).toISOString().slice(0, 10);
    console.log(`List ${index + 1} (${index === chain.length - 1 ? `valid until ${day}` : "replaced"})
  Root key:    ${rootKey.fingerprint}
  Release key: ${releaseKey.fingerprint}`);
  }
}

await runCommand(async () => {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: {
      root: { type: "string" },
      "release-key": { type: "string" },
      days: { type: "string", default: String(DEFAULT_DAYS) },
      keys: { type: "string", default: DEFAULT_KEY_FILE },
      help: { type: "boolean" },
    },
  });
  const { days, help, keys: file, "release-key": releaseKey, root } = values;
  const command = positionals.join(" ");
  if (help) {
    process.stdout.write(USAGE);
    return;
  }
  if (command !== "sign" && command !== "show") throw new Error(`Expected sign or show\n\n${USAGE}`);
  if (command === "sign") {
    const change = { root, releaseKey, expiresAtMs: expiryAfter(days) };
    const chain = await addKeyList(existsSync(file) ? await readKeyFile(file) : [], userKeyring, change);
    writeFileSync(`${file}~`, keysFileText(chain), { flush: true });
    renameSync(`${file}~`, file);
  }
  printChain(await readKeyFile(file));
});
