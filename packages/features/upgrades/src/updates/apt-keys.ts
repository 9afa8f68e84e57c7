// apt cannot follow a key chain, so this keeps the publisher's current release key in the keyring of our apt source.
import { execFile } from "node:child_process";
import { constants, globSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { ifThere } from "@pi-controller/runtime";
import { chainId, followChain, KEYS_FILE, keyListsIn, keysFileText, MAX_KEYS_BYTES } from "./key-chain.ts";
import { readReleaseKey } from "./openpgp.ts";

export interface AptKeyOptions {
  /** Usually /etc/apt. */
  readonly aptDirectory: string;
  /** The installed package's release.json. */
  readonly originFile: string;
  /** Uses only the key lists that this machine already has. */
  readonly isOffline: boolean;
}

/** The field with its continuation lines: a key, or the path of a keyring. */
const SIGNED_BY = /^Signed-By:(.*(?:\n[ \t].*)*)/im;
const DOWNLOAD_WITHIN_MS = 20_000;

/** Does nothing without our source, or if its publisher has no root. @throws Error if a file cannot be read or written */
export async function refreshAptKey({ aptDirectory, isOffline, originFile }: AptKeyOptions): Promise<void> {
  const sourcesFile = join(aptDirectory, "sources.list.d/pi-controller.sources");
  const sources = await textOf(sourcesFile);
  const signedBy = SIGNED_BY.exec(sources)?.[1]?.trim() ?? "";
  const pinned = await readReleaseKey(
    signedBy.startsWith("/") ? await textOf(signedBy) : signedBy.replace(/^ \.$/gm, ""),
  );
  const address = /^URIs:\s*(\S+?)\/*(?:\s|$)/im.exec(sources)?.[1];
  if (pinned === undefined || address === undefined || /^Enabled:\s*no\b/im.test(sources)) return;

  const prefix = join(aptDirectory, "keyrings/pi-controller-");
  const texts = await Promise.all([originFile, ...globSync(`${prefix}*.json`)].map(textOf));
  if (!isOffline) texts.push(await download(`${address}/${KEYS_FILE}`));
  const chain = await followChain(readReleaseKey, { pinned }, texts.map(keyListsIn));
  const current = chain.at(-1);
  if (current === undefined) return;

  // In this order, the next run completes an interrupted one.
  const stem = prefix + chainId(chain);
  await replaceFile(`${stem}.json`, keysFileText(chain));
  await replaceFile(`${stem}.asc`, current.releaseKey.armoured);
  // apt reads its sources before it runs a hook, but a keyring only afterwards.
  if (signedBy === `${stem}.asc`) return;
  await checkMovable(aptDirectory, address);
  await replaceFile(
    sourcesFile,
    sources.replace(SIGNED_BY, () => `Signed-By: ${stem}.asc`),
  );
}

/** @throws Error if moving the source's key to a keyring would break apt */
async function checkMovable(aptDirectory: string, address: string): Promise<void> {
  const keyrings = join(aptDirectory, "keyrings");
  if (((await stat(keyrings)).mode & constants.S_IXOTH) === 0)
    throw new Error(`apt cannot read ${keyrings}. Run: sudo chmod 755 ${keyrings}`);
  // Every apt command fails if two entries for one repository differ in their keys.
  const files = globSync(["sources.list", "sources.list.d/*.{list,sources}"], { cwd: aptDirectory });
  const texts = await Promise.all(files.map((file) => textOf(join(aptDirectory, file))));
  const words = texts.join("\n").replaceAll(/#.*/g, "").split(/\s+/);
  const placeOf = (url: string): string => url.replaceAll(/^\w+:\/+|\/+$/g, "");
  if (words.filter((word) => word.includes(":/") && placeOf(word) === placeOf(address)).length > 1)
    throw new Error("apt's sources list its repository twice. Keep only one entry, in pi-controller.sources");
}

/** Uses apt's downloader, for its proxies and logins. @returns "" after a failure; apt itself reports a server that is down */
async function download(url: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "pi-controller-keys-"));
  const file = join(directory, KEYS_FILE);
  const run = promisify(execFile);
  const command = [
    ...[`--fsize=${MAX_KEYS_BYTES}`, "--core=0", "/usr/lib/apt/apt-helper"],
    ...["-o", "Acquire::Retries=0", "-o", "Acquire::http::No-Cache=true"],
    ...["download-file", url.replace(/^file:/, "copy:"), file],
  ];
  try {
    // apt drops root's rights only if its own user can write the file.
    if (process.getuid?.() === 0) await run("chown", ["_apt", directory]);
    await run("prlimit", command, { timeout: DOWNLOAD_WITHIN_MS });
    return await textOf(file);
  } catch {
    return "";
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function textOf(path: string): Promise<string> {
  return (await ifThere(readFile(path, "utf8"))) ?? "";
}

async function replaceFile(path: string, text: string): Promise<void> {
  if ((await textOf(path)) === text) return;
  await mkdir(dirname(path), { recursive: true });
  // apt silently ignores a name that ends in a tilde.
  const unfinished = `${path}.${process.pid}~`;
  try {
    await writeFile(unfinished, text, { flush: true });
    await rename(unfinished, path);
  } finally {
    await rm(unfinished, { force: true });
  }
}
