import { type EnvEntry, readEnvFile, type SecretFile, variablesOf } from "../files/index.ts";

/** Replaces secrets in a text. Apply it after parsing and before shortening, or it breaks the syntax or misses a part. */
export type Mask = (text: string) => string;

const MASKED = "***";
const SECRET_NAME =
  /PASSW|SECRET|TOKEN|CREDENTIAL|(?:PASS|PHRASE|PWD|PW|KEY|SALT|PIN|PSK|AUTH|HASH)S?(?:_|$)/i;
/** Plans and logs are useless without these. */
const SETTING_NAME =
  /(?:^|_)(?:TZ|TIMEZONE|LANG|LOCALE|VERSION|TAG|IMAGE|REGISTRY|PORT|DIR|DIRECTORY|FOLDER|PATH|ROOT|LOCATION|DEVICE|HOST|HOSTNAME|DOMAIN|IP|SUBNET|USER|USERNAME|NAME|DB|DATABASE|LEVEL|ENV|PROFILES)$/i;
const FOLDER = /^(?:\.|~|\/(?:data|home|media|mnt|opt|srv|var))\/[\w ./-]*$/;
/** A default password such as `postgres`, as opposed to a generated one. */
const WORD = /^[a-z][a-z_-]{0,19}\d{0,2}$/i;
const SWITCH = /^(?:true|false|none|null|enabled|disabled)$/i;
/** Masking shorter values would garble every text, and reveal them by the gaps. */
const MIN_SECRET_LENGTH = 4;
const MIN_UNKNOWN_LENGTH = 8;

/** Creates the mask for a revision's secret files. It also finds values that are escaped for Compose, JSON or a URL, or in base64. */
export function createMask(files: readonly SecretFile[]): Mask {
  const variables = variablesOf(files.find(({ path }) => path === ".env")?.text ?? "");
  const values = files.flatMap(({ text, hasVariables }) =>
    hasVariables
      ? readEnvFile(text, variables).flatMap(secretsOf)
      : [text.trim(), ...readEnvFile(text).flatMap(secretsOf)],
  );
  // Masking a word that is in plain view, as in `/var/lib/***ql`, would only show that it is a password.
  const visible = files.flatMap((file) => [...file.publicNames, ...settingsOf(file)]);
  const isPublic = (value: string): boolean =>
    WORD.test(value) && visible.some((text) => text.includes(value));
  const secrets = new Set(
    values.filter((value) => value.length >= MIN_SECRET_LENGTH && !isPublic(value)).flatMap(spellingsOf),
  );
  return (text) => {
    // Marking first handles secrets that overlap.
    let hidden: Uint8Array | undefined;
    for (const secret of secrets) {
      for (let at = text.indexOf(secret); at >= 0; at = text.indexOf(secret, at + secret.length))
        (hidden ??= new Uint8Array(text.length)).fill(1, at, at + secret.length);
    }
    if (hidden === undefined) return text;
    let masked = "";
    for (let at = 0; at < text.length; at++) {
      if (hidden[at] === 0) masked += text.charAt(at);
      else if (hidden[at - 1] !== 1) masked += MASKED;
    }
    return masked;
  };
}

function isSetting({ name, raw }: Pick<EnvEntry, "name" | "raw">): boolean {
  return !SECRET_NAME.test(name) && (SETTING_NAME.test(name) || FOLDER.test(raw));
}

/** Leaves out URLs and connection strings, which may repeat a password. */
function settingsOf({ hasVariables, text }: SecretFile): string[] {
  const settings = hasVariables ? readEnvFile(text).filter(isSetting) : [];
  return settings.map(({ raw }) => raw).filter((raw) => /^[\w./-]+$/.test(raw));
}

function secretsOf({ name, raw, value }: EnvEntry): string[] {
  if (SWITCH.test(value)) return [];
  const passwordInUrl = /:\/\/[^\s/:@]*:([^\s/]+)@/.exec(value)?.slice(1) ?? [];
  const isSecret = SECRET_NAME.test(name) || (!isSetting({ name, raw }) && raw.length >= MIN_UNKNOWN_LENGTH);
  if (!isSecret) return passwordInUrl;
  // A value that only repeats another variable, such as `${PORT}`, is no longer than that.
  const isLong = SECRET_NAME.test(name) || value.length >= MIN_UNKNOWN_LENGTH;
  return [raw, ...(isLong ? [value] : []), ...passwordInUrl];
}

function spellingsOf(value: string): string[] {
  // Logs are masked line by line.
  const lines = value.split("\n").map((line) => line.trim());
  return [
    value,
    value.split("$").join("$$"),
    JSON.stringify(value).slice(1, -1),
    encodeURIComponent(value.toWellFormed()),
    Buffer.from(value).toString("base64").replace(/=+$/, ""),
    ...lines.filter(({ length }) => length >= MIN_UNKNOWN_LENGTH),
  ];
}
