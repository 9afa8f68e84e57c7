import { join } from "node:path";
import { type Logger, typedValue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type JoinTokenSecret, newSetupCode, parseJoinToken, parseSetupCode } from "../../crypto/index.ts";
import { readSmallFile, wipePaths, writePrivateFile } from "../../files/secret-files.ts";

const SETUP_CODE_FILE = "setup-code";
const JOIN_TOKEN_FILE = "join-token";
export const LOCK_OUT_FILE = "setup-lock-outs.json";

export interface EnrolmentSecretsOptions {
  readonly dataDirectory: string;
  /** Path of a provided set-up code, for example on the boot partition. Defaults to the data directory. */
  readonly setupCodeFile?: string | undefined;
  /** Like `setupCodeFile`, for a join token. */
  readonly joinTokenFile?: string | undefined;
  /** A join token passed directly in the program's options. */
  readonly joinToken?: string | undefined;
}

/** The secrets with which an unclaimed node can be admitted. */
export interface EnrolmentSecrets {
  readonly setupCode: string;
  readonly joinToken: JoinTokenSecret | undefined;
}

/**
 * Loads this node's set-up code, generating one if necessary, and its join token if it has one. An invalid file is
 * skipped and logged without its contents, because a typo on a card must not keep the node from starting.
 *
 * @throws MeshError FAILED_PRECONDITION when `joinToken` is invalid; a file system error when a new code cannot be
 *   stored
 */
export async function loadEnrolmentSecrets(
  options: EnrolmentSecretsOptions,
  logger: Logger,
): Promise<EnrolmentSecrets> {
  return { setupCode: await loadSetupCode(options, logger), joinToken: await loadJoinToken(options, logger) };
}

/**
 * Overwrites and deletes the enrolment secrets once the node is a member. It also runs at each start of a member, in
 * case it was interrupted. Files that cannot be deleted, such as on a read-only boot partition, are logged.
 */
export async function wipeEnrolmentSecrets(
  { dataDirectory, joinTokenFile, setupCodeFile }: EnrolmentSecretsOptions,
  logger: Logger,
): Promise<void> {
  const own = [SETUP_CODE_FILE, JOIN_TOKEN_FILE, LOCK_OUT_FILE].map((name) => join(dataDirectory, name));
  const given = [setupCodeFile, joinTokenFile].filter((path) => path !== undefined);
  for (const path of [...own, ...given].flatMap(placesOf)) {
    try {
      await wipePaths([path]);
    } catch (error) {
      logger.warn(
        { path, error },
        "Failed to remove an enrolment file that is no longer needed: remove it manually",
      );
    }
  }
}

/** Windows hides extensions, so a file shown as `setup-code` or `setup-code.txt` may have an extra `.txt`. */
const placesOf = (path: string) => ["", ".txt", ".txt.txt"].map((ending) => path + ending);

async function loadSetupCode(
  { dataDirectory, setupCodeFile }: EnrolmentSecretsOptions,
  logger: Logger,
): Promise<string> {
  const path = join(dataDirectory, SETUP_CODE_FILE);
  const expected = "a set-up code: 20 letters and digits in groups of five";
  const known = await readFirst([setupCodeFile, path], parseSetupCode, { expected, logger });
  if (known !== undefined) return known;
  const made = newSetupCode();
  await writePrivateFile(path, `${made}\n`);
  return made;
}

async function loadJoinToken(
  { dataDirectory, joinTokenFile, joinToken }: EnrolmentSecretsOptions,
  logger: Logger,
): Promise<JoinTokenSecret | undefined> {
  if (joinToken !== undefined) {
    const token = parseJoinToken(joinToken);
    if (token !== undefined) return token;
    throw new MeshError("FAILED_PRECONDITION", "Invalid join token: it must start with picjoin_");
  }
  const expected = "a join token: one line that starts with picjoin_";
  const paths = [joinTokenFile, join(dataDirectory, JOIN_TOKEN_FILE)];
  return readFirst(paths, parseJoinToken, { expected, logger });
}

/** Reads the secret from the first file that has a usable one. */
async function readFirst<Secret>(
  paths: readonly (string | undefined)[],
  parse: (text: string) => Secret | undefined,
  { expected, logger }: { readonly expected: string; readonly logger: Logger },
): Promise<Secret | undefined> {
  for (const path of paths.flatMap((each) => (each === undefined ? [] : placesOf(each)))) {
    try {
      const text = await readSmallFile(path);
      if (text === undefined) continue;
      const secret = parse(text);
      if (secret !== undefined) return secret;
      const found = typedValue(text) === "" ? "is empty" : "has invalid content";
      logger.warn({ path }, `The file ${path} ${found} and was ignored; expected ${expected}`);
    } catch (error) {
      logger.warn({ path, error }, `The file ${path} could not be read and was ignored`);
    }
  }
  return undefined;
}
