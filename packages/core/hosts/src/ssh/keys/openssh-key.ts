// OpenSSH's own key format, described in its PROTOCOL.key.
import { createPrivateKey, type KeyObject } from "node:crypto";
import { badKey, damagedKey, missingPassphrase, unsupportedKeyType, wrongPassphrase } from "./key-errors.ts";
import { joinFields, mpint, splitFields, uint32 } from "./wire-format.ts";

/** An unencrypted key, with its fields in the order of the format. */
export interface KeyFields {
  /** The public key as it is sent to a server. */
  readonly publicKey: Buffer;
  /** Starts with the key type. */
  readonly privateFields: readonly (Buffer | string)[];
}

export const OPENSSH_LABEL = "OPENSSH PRIVATE KEY";
const MAGIC = Buffer.from("openssh-key-v1\0");
const BLOCK_BYTES = 8;
/** ssh2 runs bcrypt on the event loop, so a file must not ask for arbitrarily many. ssh-keygen uses 16 or 24. */
const MAX_ROUNDS = 256;
const CURVES: Readonly<Record<string, string>> = {
  prime256v1: "nistp256",
  secp384r1: "nistp384",
  secp521r1: "nistp521",
};

export function armor(label: string, data: Buffer, headers = ""): string {
  const lines = data.toString("base64").replaceAll(/.{1,64}/g, "$&\n");
  return `-----BEGIN ${label}-----\n${headers}${lines}-----END ${label}-----\n`;
}

/** @returns the text of a key file without a passphrase */
export function writeOpenSshKey({ publicKey, privateFields }: KeyFields): string {
  const comment = "";
  const content = Buffer.concat([uint32(0), uint32(0), joinFields(...privateFields, comment)]);
  const padding = Array.from({ length: -content.length & (BLOCK_BYTES - 1) }, (_, index) => index + 1);
  const keys = joinFields(publicKey, Buffer.concat([content, Buffer.from(padding)]));
  return armor(OPENSSH_LABEL, Buffer.concat([MAGIC, joinFields("none", "none", ""), uint32(1), keys]));
}

/** @throws MeshError INVALID_ARGUMENT for a key type that SSH does not use */
export function keyFieldsOf(key: KeyObject): KeyFields {
  const { asymmetricKeyType: kind = "unknown", asymmetricKeyDetails: { namedCurve } = {} } = key;
  const curve = CURVES[namedCurve ?? ""];
  if (kind !== "rsa" && kind !== "ed25519" && curve === undefined)
    throw unsupportedKeyType(namedCurve ?? kind);
  const jwk = key.export({ format: "jwk" });
  const bytes = (value = ""): Buffer => Buffer.from(value, "base64url");
  const number = (value?: string): Buffer => mpint(bytes(value));
  if (curve !== undefined) {
    const uncompressedPoint = Buffer.concat([Buffer.of(4), bytes(jwk.x), bytes(jwk.y)]);
    const fields = [`ecdsa-sha2-${curve}`, curve, uncompressedPoint];
    return { publicKey: joinFields(...fields), privateFields: [...fields, number(jwk.d)] };
  }
  if (kind === "ed25519") return ed25519Fields(bytes(jwk.x), bytes(jwk.d));
  return {
    publicKey: joinFields("ssh-rsa", number(jwk.e), number(jwk.n)),
    privateFields: ["ssh-rsa", ...[jwk.n, jwk.e, jwk.d, jwk.qi, jwk.p, jwk.q].map(number)],
  };
}

export function ed25519Fields(point: Buffer, seed: Buffer): KeyFields {
  return {
    publicKey: joinFields("ssh-ed25519", point),
    privateFields: ["ssh-ed25519", point, Buffer.concat([seed, point])],
  };
}

/**
 * @param data the decoded content of the file
 * @throws MeshError INVALID_ARGUMENT; RangeError when the data is cut short
 */
export async function readOpenSshKey(data: Buffer, passphrase: string): Promise<KeyObject> {
  const { cipher, rounds, type } = headerOf(data);
  if (!/^(ssh-(ed25519|rsa|dss)|ecdsa-sha2-nistp\d+)$/.test(type)) throw unsupportedKeyType(type);
  const rewrite = "save a copy with `ssh-keygen -p -f FILE`";
  if (!/^(none$|aes|3des)/.test(cipher)) throw badKey(`its cipher ${cipher} is not supported; ${rewrite}`);
  if (rounds > MAX_ROUNDS) throw badKey(`it uses more than ${MAX_ROUNDS} key derivation rounds; ${rewrite}`);
  if (cipher !== "none" && passphrase === "") throw missingPassphrase();
  const { default: ssh } = await import("ssh2");
  const key = ssh.utils.parseKey(armor(OPENSSH_LABEL, data), passphrase);
  if (!(key instanceof Error)) return createPrivateKey(key.getPrivatePEM());
  throw /bad passphrase|unable to authenticate/.test(key.message) ? wrongPassphrase() : damagedKey("OpenSSH");
}

function headerOf(data: Buffer): { readonly cipher: string; readonly rounds: number; readonly type: string } {
  const header = splitFields(data.subarray(MAGIC.length), 3);
  const [cipher, , saltAndRounds = Buffer.alloc(0)] = header;
  const afterKeyCount = MAGIC.length + joinFields(...header).length + 4;
  const [publicKey = Buffer.alloc(0)] = splitFields(data.subarray(afterKeyCount), 1);
  const rounds = saltAndRounds.length === 0 ? 0 : saltAndRounds.readUInt32BE(saltAndRounds.length - 4);
  const names = { cipher: String(cipher), type: String(splitFields(publicKey, 1)[0]) };
  // Both appear in error messages, which must not quote key material from a damaged file.
  if (!Object.values(names).every((name) => /^[\w@.-]{1,64}$/.test(name))) throw damagedKey("OpenSSH");
  return { ...names, rounds };
}
