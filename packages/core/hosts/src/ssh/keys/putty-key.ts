// PuTTY's key files, versions 2 and 3, described in appendix C of its manual.
import { argon2, createDecipheriv, createHmac, hash } from "node:crypto";
import { promisify } from "node:util";
import { badKey, damagedKey, missingPassphrase, unsupportedKeyType, wrongPassphrase } from "./key-errors.ts";
import { ed25519Fields, type KeyFields } from "./openssh-key.ts";
import { joinFields, splitFields } from "./wire-format.ts";

interface Secrets {
  readonly cipherKey: Buffer;
  readonly iv: Buffer;
  readonly macKey: Buffer;
}

/** PuTTYgen uses 8 MiB and a few dozen passes. More than this could exhaust a small Pi. */
const MAX_MEMORY_KIB = 131_072;
const MAX_PASSES = 1_000;
const ED25519_BYTES = 32;
const EMPTY: Buffer = Buffer.alloc(0);

/** @throws MeshError INVALID_ARGUMENT; RangeError when the data is cut short */
export async function readPuttyKey(text: string, passphrase: string): Promise<KeyFields> {
  const [, version, type = ""] = /PuTTY-User-Key-File-(\d+): ([\w@.-]{1,64})/.exec(text) ?? [];
  if (version !== "2" && version !== "3")
    throw badKey("only versions 2 and 3 of PuTTY's format are supported");
  const encryption = header(text, "Encryption");
  const isEncrypted = encryption !== "none";
  if (isEncrypted && passphrase === "") throw missingPassphrase();
  const publicKey = block(text, "Public");
  const stored = block(text, "Private");
  const mac = header(text, "Private-MAC");
  if (isEncrypted && stored.length % 16 !== 0) throw damagedKey("PuTTY");
  const used = isEncrypted ? passphrase : "";
  const secrets = version === "2" ? version2Secrets(used) : await version3Secrets(text, used);
  const privateKey = isEncrypted ? decrypt(stored, secrets) : stored;
  const macWith = (comment: string): string =>
    createHmac(version === "2" ? "sha1" : "sha256", secrets.macKey)
      .update(joinFields(type, encryption, comment, publicKey, privateKey))
      .digest("hex");
  // The MAC covers the comment, and trailing spaces may belong to it or come from pasting.
  const comment = /Comment: ?([^\r\n]*?)(?:[\r\n]|Public-Lines:)/.exec(text)?.[1] ?? "";
  if (macWith(comment) === mac || macWith(comment.trimEnd()) === mac)
    return fieldsOf(type, publicKey, privateKey);
  throw isEncrypted ? wrongPassphrase() : damagedKey("PuTTY");
}

function header(text: string, name: string): string {
  const value = new RegExp(`\\s${name}: (\\S+)`).exec(text)?.[1];
  if (value === undefined) throw damagedKey("PuTTY");
  return value;
}

/** The base64 lines up to the next header. */
function block(text: string, name: "Public" | "Private"): Buffer {
  const lines = new RegExp(`\\s${name}-Lines: \\d+\\s([^:]*)\\s[\\w-]+:`).exec(text)?.[1];
  if (lines === undefined) throw damagedKey("PuTTY");
  return Buffer.from(lines.replaceAll(/\s/g, ""), "base64");
}

function version2Secrets(passphrase: string): Secrets {
  const sha1 = (prefix: string): Buffer => hash("sha1", prefix + passphrase, "buffer");
  return {
    cipherKey: Buffer.concat([sha1("\0\0\0\0"), sha1("\0\0\0\x01")], 32),
    iv: Buffer.alloc(16),
    macKey: sha1("putty-private-key-file-mac-key"),
  };
}

async function version3Secrets(text: string, passphrase: string): Promise<Secrets> {
  if (passphrase === "") return { cipherKey: EMPTY, iv: EMPTY, macKey: EMPTY };
  const flavor = header(text, "Key-Derivation").toLowerCase();
  if (flavor !== "argon2id" && flavor !== "argon2i" && flavor !== "argon2d") throw damagedKey("PuTTY");
  const memory = Number(header(text, "Argon2-Memory"));
  const passes = Number(header(text, "Argon2-Passes"));
  if (memory > MAX_MEMORY_KIB || passes > MAX_PASSES) {
    throw badKey("decrypting it takes too much memory or time; save a copy with PuTTYgen's default settings");
  }
  const bytes = await promisify(argon2)(flavor, {
    message: passphrase,
    nonce: Buffer.from(header(text, "Argon2-Salt"), "hex"),
    parallelism: Number(header(text, "Argon2-Parallelism")),
    tagLength: 80,
    memory,
    passes,
  });
  return { cipherKey: bytes.subarray(0, 32), iv: bytes.subarray(32, 48), macKey: bytes.subarray(48) };
}

function decrypt(data: Buffer, { cipherKey, iv }: Secrets): Buffer {
  const decipher = createDecipheriv("aes-256-cbc", cipherKey, iv).setAutoPadding(false);
  return Buffer.concat([decipher.update(data), decipher.final()]);
}

function fieldsOf(type: string, publicKey: Buffer, privateKey: Buffer): KeyFields {
  if (type === "ssh-rsa") {
    const [, e = EMPTY, n = EMPTY] = splitFields(publicKey, 3);
    const [d = EMPTY, p = EMPTY, q = EMPTY, inverseOfQ = EMPTY] = splitFields(privateKey, 4);
    return { publicKey, privateFields: [type, n, e, d, inverseOfQ, p, q] };
  }
  const [secret = EMPTY] = splitFields(privateKey, 1);
  if (type === "ssh-ed25519") {
    const [, point = EMPTY] = splitFields(publicKey, 2);
    // Older versions of PuTTY drop trailing zero bytes.
    return ed25519Fields(point, Buffer.concat([secret], ED25519_BYTES));
  }
  if (!/^ecdsa-sha2-nistp\d+$/.test(type)) throw unsupportedKeyType(type);
  return { publicKey, privateFields: [...splitFields(publicKey, 3), secret] };
}
