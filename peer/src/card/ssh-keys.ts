import { withoutQuotes } from "@pi-controller/runtime";

const KEY_TYPE = String.raw`ssh-(?:ed25519|rsa)|ecdsa-sha2-nistp(?:256|384|521)|sk-(?:ssh-ed25519|ecdsa-sha2-nistp256)@openssh\.com`;
const PUBLIC_KEY = new RegExp(String.raw`^(${KEY_TYPE}) ([A-Za-z0-9+/]+={0,2})(?: (\P{Cc}*))?$`, "u");
/** YAML joins indented lines with spaces, so a key also ends where the next one begins. */
const BETWEEN_KEYS = new RegExp(String.raw`\n|[\s,;]+(?=["'\u2018-\u201e]?(?:${KEY_TYPE}) AAAA)`);
/** Every encoded key begins like this. */
const KEY_DATA = /AAAA[A-Za-z0-9+/]{16}/;
/** The options of authorized_keys(5). Before a second key, they look like the end of the first one's comment. */
const ENDS_WITH_OPTION =
  /="|(?:^|[\s,])(?:restrict|cert-authority|verify-required|no-(?:pty|user-rc|\S+-forwarding))$/i;

/** @returns the public keys in a text, each as a line of `authorized_keys`; undefined if anything else is in it */
export function publicKeysIn(text: string): string[] | undefined {
  const keys = text
    .split(BETWEEN_KEYS)
    .map(withoutQuotes)
    .filter((key) => key !== "");
  const hidesSomething = (key: string, index: number): boolean => {
    const comment = PUBLIC_KEY.exec(key)?.[3] ?? "";
    return KEY_DATA.test(comment) || (index < keys.length - 1 && ENDS_WITH_OPTION.test(comment));
  };
  return keys.every(isPublicKey) && !keys.some(hidesSomething) ? keys : undefined;
}

/** Whether this is a whole public key as OpenSSH writes it, in one line, without options. */
function isPublicKey(text: string): boolean {
  const [, type = "", encoded = ""] = PUBLIC_KEY.exec(text) ?? [];
  const blob = Buffer.from(encoded, "base64");
  const fields: string[] = [];
  // Each field follows its length; a key that was cut ends too early.
  let offset = 0;
  while (offset + 4 <= blob.length) {
    const end = offset + 4 + blob.readUInt32BE(offset);
    fields.push(blob.toString("latin1", offset + 4, end));
    offset = end;
  }
  return fields.length > 1 && offset === blob.length && fields[0] === type;
}
