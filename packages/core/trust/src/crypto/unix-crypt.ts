// Password hashes in the formats of /etc/shadow (crypt(5)).
import { execFile } from "node:child_process";
import { MeshError } from "@pi-controller/schema";

/**
 * The method, cost and salt with which a hash begins: yescrypt with at most 64 MiB, or SHA-crypt with less than a million
 * rounds. Raspberry Pi Imager writes `$y$jB5$` or `$5$`, and Debian `$y$j9T$`. The limits matter because a stranger may
 * choose the setting.
 */
export const CRYPT_SETTING =
  /^\$(?:y\$j[7-9AB][5T]\$[./0-9A-Za-z]{1,86}|[56]\$(?:rounds=[1-9]\d{3,5}\$)?[./0-9A-Za-z]{1,16})$/;

/** Node has no crypt(3). Debian's essential `perl-base` has, and reads the passwords from its input, where `ps` cannot see them. */
const PROGRAM = String.raw`local $/; my ($setting, @all) = split /\0/, <STDIN>; print crypt($_, $setting), "\n" for @all`;
/** A Pi Zero 2 W that is still booting is slow. */
const TIMEOUT_MS = 60_000;

/** @returns the start of a hash that `unixCrypt` needs to make it again; undefined if its method or cost is not supported */
export function settingOf(hash: string): string | undefined {
  const setting = hash.slice(0, hash.lastIndexOf("$"));
  return CRYPT_SETTING.test(setting) ? setting : undefined;
}

/**
 * Hashes passwords, which must not be empty or contain NUL.
 *
 * @param setting matches `CRYPT_SETTING`
 * @throws MeshError FAILED_PRECONDITION if this machine lacks Perl or the method
 */
export function unixCrypt(setting: string, passwords: readonly string[]): Promise<string[]> {
  const { promise, resolve, reject } = Promise.withResolvers<string[]>();
  const options = { env: { PATH: "/usr/bin:/bin" }, timeout: TIMEOUT_MS };
  const child = execFile("perl", ["-e", PROGRAM], options, (error, output) => {
    const hashes = output.split("\n").filter((hash) => hash.startsWith(`${setting}$`));
    if (error === null && hashes.length === passwords.length) return resolve(hashes);
    const message = "This node cannot compute the hash of the Pi's password: use the set-up code instead";
    reject(new MeshError("FAILED_PRECONDITION", message, { cause: error }));
  });
  // A program that fails to start has closed its input, which the callback reports.
  child.stdin?.on("error", () => undefined).end([setting, ...passwords].join("\0"));
  return promise;
}
