import { hash } from "node:crypto";
import { createReadStream } from "node:fs";
import { MeshError } from "@pi-controller/schema";
import { MAX_TEXT_BYTES, type ProgramResult, type RootAccess, unfinished } from "../root-access.ts";
import type { Input, SshConnection } from "./ssh-connection.ts";
import { becomeRoot } from "./sudo.ts";

const COPY_WITHIN_MS = 1_800_000;
const ENVIRONMENT = [
  "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
  "LC_ALL=C",
  "HOME=/root",
  "DEBIAN_FRONTEND=noninteractive",
];

/**
 * Replaces a file with standard input. It is a single command because sudo hashes the password on every call, which
 * takes longer than the work itself. The hash check keeps a broken connection from leaving a truncated file.
 */
const REPLACE = `set -e
path=$1 partial=$2 mode=$3 sha256=$4
trap 'rm -f "$partial"' EXIT
mkdir -p "$(dirname "$path")"
rm -f "$partial"
# Nobody else can read it at any time.
install -m "$mode" /dev/null "$partial"
dd of="$partial" bs=1M conv=notrunc,fsync status=none
[ "$(sha256sum <"$partial")" = "$sha256  -" ] || exit 99
mv -T "$partial" "$path"`;
const OTHER_CONTENT = 99;
/** Uses base64 because program output is decoded as text. `$2` is the 1-based offset of the first byte. */
const READ_PART = 'tail --bytes="+$2" "$1" | head --bytes="$3" | base64 --wrap=0';

/**
 * Root access to another machine over SSH, either as root or through sudo, with or without a password.
 *
 * @param password the user's password, for sudo
 * @throws MeshError PERMISSION_DENIED or FAILED_PRECONDITION if the user cannot become root
 */
export async function sshAccess(connection: SshConnection, password = ""): Promise<RootAccess> {
  const runAsRoot = await becomeRoot(connection, password);
  const run = (words: readonly string[], input: Input = [], timeoutMs?: number) =>
    runAsRoot(["env", "-i", ...ENVIRONMENT, ...words], { input, timeoutMs, name: words[0] });
  const replace = async (path: string, mode: number, input: Input, sha256: string): Promise<void> => {
    const parameters = [path, unfinished(path), mode.toString(8), sha256];
    const result = await run(["sh", "-c", REPLACE, "sh", ...parameters], input, COPY_WITHIN_MS);
    if (result.exitCode === OTHER_CONTENT) {
      throw new MeshError("INVALID_ARGUMENT", `The file sent for ${path} has the wrong SHA-256`);
    }
    succeeded(result, path);
  };

  return {
    simulated: false,
    run: (program, args, { input = "", timeoutMs } = {}) =>
      run([program, ...args], [Buffer.from(input)], timeoutMs),
    async read(path) {
      const result = await run(["head", `--bytes=${MAX_TEXT_BYTES}`, path]);
      if (/No such file or directory|Not a directory/.test(result.stderr)) return undefined;
      return succeeded(result, path).stdout;
    },
    exists: async (path) => (await run(["test", "-e", path])).exitCode === 0,
    async readPart(path, offset, bytes) {
      const result = await run(["sh", "-c", READ_PART, "sh", path, String(offset + 1), String(bytes)]);
      return Buffer.from(succeeded(result, path).stdout, "base64");
    },
    write: (path, text, mode) => replace(path, mode, [Buffer.from(text)], hash("sha256", text)),
    remove: async (path) => void succeeded(await run(["rm", "--recursive", "--force", path]), path),
    copyIn: ({ path, sha256 }, target, mode) => replace(target, mode, createReadStream(path), sha256),
  };
}

function succeeded(result: ProgramResult, path: string): ProgramResult {
  if (result.exitCode === 0) return result;
  const complaint = result.stderr.trim().split("\n").at(-1) || `exit code ${result.exitCode}`;
  if (complaint.includes("No space left on device")) {
    throw new MeshError("RESOURCE_EXHAUSTED", `The machine's disk is full: cannot write ${path}`, {
      reason: "DISK_FULL",
    });
  }
  throw new MeshError("INTERNAL", `Cannot use ${path} on the machine: ${complaint}`);
}
