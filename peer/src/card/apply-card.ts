import { applyAllowApps } from "@pi-controller/apps/card";
import {
  hasValidLength,
  MAX_RESET_CODE_LENGTH,
  MIN_RESET_CODE_LENGTH,
  RESET_CODE_FILE,
  readBootTime,
  resetCodeText,
} from "@pi-controller/backups/reset-code";
import {
  CARD_ENDINGS,
  CARD_PLACES,
  CARD_PROBLEMS_FILE,
  type RootAccess,
  runChecked,
} from "@pi-controller/hosts";
import { configureInterface, interfaceNames } from "@pi-controller/machine/card";
import { decodeTyped, errorMessage } from "@pi-controller/runtime";
import type { Labels } from "@pi-controller/schema";
import { RUNTIME_DIRECTORY } from "../status/setup-files.ts";
import { LABELS_FILE } from "../storage/card-labels.ts";
import { setHostName, setSshKeys, setTimeServers, setWifi } from "./card-actions.ts";
import { type CardFile, type CardFiles, findSettingsFile, findUnreadFiles } from "./card-files.ts";
import { type SecretSetting, TAKEN } from "./card-reader.ts";
import {
  conflictMessage,
  readSecretFiles,
  type SecretFile,
  type SecretName,
  secretRules,
} from "./card-secrets.ts";
import { type CardReading, readCardSettings } from "./card-settings.ts";
import { setReadOnlyRoot, setSecondSystem } from "./read-only-root.ts";
import { restartIfBooting } from "./restart.ts";

const STATE_DIRECTORY = "/var/lib/pi-controller";
const USER = "pi-controller";

/** A line for the errors file, and the directory of the file that it is about. */
interface FileProblem {
  readonly place: string;
  readonly message: string;
}

export interface CardAccess extends CardFiles {
  readonly access: RootAccess;
  /** Writes to the journal. Lines never contain secrets. */
  readonly log: (line: string) => void;
}

/**
 * Applies the files on the boot partition, and moves their secrets to where only the peer can read them, because every
 * user can read a FAT partition. Errors are reported in a file next to them.
 */
export async function applyCard(card: CardAccess): Promise<void> {
  const file = await findSettingsFile(card);
  const reading = file && readCardSettings(file.bytes);
  const code = await applySecretFiles(card, "setup-code", reading?.settings.setupCode?.value);
  const token = await applySecretFiles(card, "join-token", reading?.settings.joinToken?.value);
  const unread = [
    ...code.problems,
    ...token.problems,
    ...(await applyResetCode(card)),
    ...(await findUnreadFiles(card, file)),
  ];
  const secretFiles = { "setup-code": code.used, "join-token": token.used };
  const problems = file && reading ? await applySettings(card, { ...file, reading }, secretFiles) : [];
  const lines = [...problems, ...unread.map(({ message }) => message)];
  for (const line of lines) card.log(line);
  const reportPlace = (file ?? unread[0])?.place;
  // Without a file, an earlier report may be in any of the places.
  for (const place of reportPlace === undefined ? CARD_PLACES : [reportPlace]) {
    try {
      await report(card.access, `${place}/${CARD_PROBLEMS_FILE}`, lines);
    } catch (error) {
      card.log(`Could not write ${place}/${CARD_PROBLEMS_FILE}. ${errorMessage(error)}`);
    }
  }
}

/**
 * Applies a secret that has a file of its own. That file wins over the settings file, as it does when the peer reads it. Files
 * are wiped only if all values agree: otherwise the next boot would silently switch to the other value.
 *
 * @param inSettings the value in the settings file, if there is one
 */
async function applySecretFiles(
  card: CardAccess,
  secret: SecretName,
  inSettings: string | undefined,
): Promise<{ readonly used: SecretFile | undefined; readonly problems: readonly FileProblem[] }> {
  const files = await readSecretFiles(card, secret);
  const valid = files.filter(({ value }) => value !== undefined);
  const [used] = valid;
  const problem = ({ name, place }: CardFile, message: string) => ({ place, message: `${name}: ${message}` });
  const problems = files
    .filter((file) => !valid.includes(file))
    .map((file) => problem(file, secretRules[secret].expected));
  if (used?.value === undefined) return { used, problems };
  const others = valid.filter(({ value }) => value !== used.value);
  problems.push(...others.map((file) => problem(file, conflictMessage(secret, used))));
  try {
    await storeSecret(card.access, secret, used.value);
    if (others.length === 0 && (inSettings ?? used.value) === used.value) {
      for (const { name, place } of valid)
        await runChecked(card.access, "shred", ["--remove=unlink", `${place}/${name}`]);
    }
  } catch (error) {
    // The peer reads the file where it is.
    card.log(
      `${used.place}/${used.name} could not be moved to the Pi: remove it by hand. ${errorMessage(error)}`,
    );
  }
  return { used, problems };
}

/** Hands a code that the owner wrote onto the card to the peer, as proof that they have the Pi. */
async function applyResetCode(card: CardAccess): Promise<readonly FileProblem[]> {
  for (const place of CARD_PLACES) {
    for (const name of CARD_ENDINGS.map((ending) => RESET_CODE_FILE + ending)) {
      const bytes = await card.readBytes(`${place}/${name}`);
      if (bytes === undefined) continue;
      const problem = (message: string) => [{ place, message: `${name}: ${message}` }];
      const code = decodeTyped(bytes);
      // TextEdit saves rich text unless it is told otherwise.
      if (!hasValidLength(code) || code.startsWith("{\\rtf"))
        return problem(
          `expected plain text with ${MIN_RESET_CODE_LENGTH} to ${MAX_RESET_CODE_LENGTH} letters or digits`,
        );
      try {
        await storeResetCode(card.access, resetCodeText(code, await readBootTime()));
        await runChecked(card.access, "shred", ["--remove=unlink", `${place}/${name}`]);
        return [];
      } catch (error) {
        return problem(`could not be moved to the Pi: remove it by hand. ${errorMessage(error)}`);
      }
    }
  }
  return [];
}

/** One of the two places is enough: the card may be full, and the runtime directory is emptied when the peer stops. */
async function storeResetCode(access: RootAccess, text: string): Promise<void> {
  const store = async (directory: string, mode: string) => {
    await makePeerDirectory(access, directory, mode);
    await writePeerFile(access, `${directory}/${RESET_CODE_FILE}`, text);
  };
  const [onCard, inMemory] = await Promise.allSettled([
    store(STATE_DIRECTORY, "0700"),
    store(RUNTIME_DIRECTORY, "0755"),
  ]);
  if (onCard.status === "rejected" && inMemory.status === "rejected") throw onCard.reason;
}

async function storeSecret(access: RootAccess, secret: SecretName, value: string): Promise<void> {
  await makePeerDirectory(access, STATE_DIRECTORY, "0700");
  await writePeerFile(access, `${STATE_DIRECTORY}/${secret}`, `${value}\n`);
}

/** The settings file keeps them, so this runs at every boot. */
async function storeLabels(access: RootAccess, labels: Labels): Promise<void> {
  const path = `${STATE_DIRECTORY}/${LABELS_FILE}`;
  const text = `${JSON.stringify(labels)}\n`;
  if ((await access.read(path)) === text) return;
  await makePeerDirectory(access, STATE_DIRECTORY, "0700");
  await writePeerFile(access, path, text);
}

async function writePeerFile(access: RootAccess, target: string, text: string): Promise<void> {
  await access.write(target, text, 0o600);
  await runChecked(access, "chown", ["--no-dereference", `${USER}:${USER}`, target]);
}

/**
 * @param secretFiles the separate files that were applied, which take precedence
 * @returns the lines for the errors file
 */
async function applySettings(
  { access, log }: CardAccess,
  { place, name, reading }: CardFile & { readonly reading: CardReading },
  secretFiles: Readonly<Record<SecretName, SecretFile | undefined>>,
): Promise<string[]> {
  const { settings } = reading;
  const problems = [...reading.problems];
  const taken: SecretSetting[] = [];
  const apply = async <Value>(
    what: string,
    setting: { readonly line: number; readonly value: Value } | undefined,
    run: (value: Value) => Promise<void>,
  ) => {
    if (setting === undefined) return;
    try {
      await run(setting.value);
    } catch (error) {
      problems.push({ line: setting.line, message: `${what} could not be set: ${errorMessage(error)}` });
    }
  };
  const keep = async (secret: SecretName, setting: SecretSetting) => {
    const file = secretFiles[secret];
    if (file !== undefined && file.value !== setting.value) {
      problems.push({ line: setting.line, message: conflictMessage(secret, file) });
      return;
    }
    await storeSecret(access, secret, setting.value);
    taken.push(setting);
  };
  const { name: hostName, setupCode, joinToken, wifi, timeServers, sshKeys } = settings;
  const { readOnlyRoot, secondSystem } = settings;
  await apply("name", hostName, (value) => setHostName(access, value));
  await apply("labels", settings.labels, (value) => storeLabels(access, value));
  await apply("wifi", wifi, async (value) => {
    await setWifi(access, value);
    if (value.password !== undefined) taken.push(value.password);
  });
  await apply("time-server", timeServers, (value) => setTimeServers(access, value));
  await apply("ssh-key", sshKeys, (value) => setSshKeys(access, value));
  if (setupCode !== undefined) await apply("setup-code", setupCode, () => keep("setup-code", setupCode));
  if (joinToken !== undefined) await apply("join-token", joinToken, () => keep("join-token", joinToken));
  for (const key of interfaceNames) {
    await apply(key, settings[key], async (enabled) => {
      if (await configureInterface(access, { name: key, enabled })) await restartIfBooting(access);
    });
  }
  await apply("allow-apps", settings.allowApps, (value) => applyAllowApps(access, value));
  await apply("second-system", secondSystem, (value) =>
    setSecondSystem(access, value, readOnlyRoot?.value ?? false),
  );
  await apply("read-only-root", readOnlyRoot, (value) => setReadOnlyRoot(access, place, value));

  try {
    await removeSecrets(access, `${place}/${name}`, reading.text, taken);
  } catch (error) {
    log(`${place} is not writable, so the secrets in ${name} were not removed. ${errorMessage(error)}`);
  }
  const sorted = problems.toSorted((one, other) => one.line - other.line);
  return sorted.map(({ line, message }) => `${name}, line ${line}: ${message}`);
}

/** Replaces the secrets with `taken`. */
async function removeSecrets(
  access: RootAccess,
  path: string,
  text: string,
  secrets: readonly SecretSetting[],
): Promise<void> {
  const there = secrets
    .filter(({ value }) => value !== TAKEN)
    .toSorted((one, other) => other.range[0] - one.range[0]);
  if (there.length === 0) return;
  let rest = text;
  for (const { range } of there) rest = rest.slice(0, range[0]) + TAKEN + rest.slice(range[1]);
  // For Windows' editors.
  await access.write(path, rest.replaceAll("\n", "\r\n"), 0o644);
}

async function report(access: RootAccess, path: string, lines: readonly string[]): Promise<void> {
  if (lines.length === 0) {
    if (await access.exists(path)) await access.remove(path);
    return;
  }
  const text = [...lines, "", "Correct these lines, and restart the Pi.", ""].join("\r\n");
  if ((await access.read(path)) !== text) await access.write(path, text, 0o644);
}

async function makePeerDirectory(access: RootAccess, directory: string, mode: string): Promise<void> {
  const owner = [`--mode=${mode}`, `--owner=${USER}`, `--group=${USER}`];
  await runChecked(access, "install", ["--directory", ...owner, directory]);
}
