import { createPrivateKey, type KeyObject } from "node:crypto";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { badKey, damagedKey, missingPassphrase, wrongPassphrase } from "./key-errors.ts";
import { armor, keyFieldsOf, OPENSSH_LABEL, readOpenSshKey, writeOpenSshKey } from "./openssh-key.ts";
import { readPuttyKey } from "./putty-key.ts";

const PUBLIC_KEY = /BEGIN (SSH2 |RSA )?PUBLIC KEY|\b(ssh|ecdsa|sk)-[\w@.-]{1,64}\s+AAAA/;
const PEM_HEADERS = /Proc-Type: 4,ENCRYPTED\s+(DEK-Info: \S+)/;

/**
 * Reads an SSH private key in OpenSSH, PEM, PKCS#8 or PuTTY format. Line ends, indentation and surrounding text do not matter.
 *
 * @param passphrase ignored if the key is not encrypted
 * @returns the key without encryption, in a format that ssh2 reads
 * @throws MeshError INVALID_ARGUMENT naming `privateKey` or `passphrase`
 */
export async function decodePrivateKey(text: string, passphrase = ""): Promise<string> {
  const label = /-----BEGIN ((?:\w+ )?PRIVATE KEY)-----/.exec(text)?.[1];
  const isPutty = text.includes("PuTTY-User-Key-File-");
  try {
    if (isPutty) return writeOpenSshKey(await readPuttyKey(text, passphrase));
    if (label !== undefined) return await decodeArmored(text, label, passphrase);
  } catch (error) {
    if (error instanceof MeshError) throw error;
    throw damagedKey(isPutty ? "PuTTY" : label === OPENSSH_LABEL ? "OpenSSH" : "PEM");
  }
  throw badKey(
    PUBLIC_KEY.test(text)
      ? "this is a public key; use the private one, usually the file without .pub"
      : "must be the content of a key file in OpenSSH, PEM, PKCS#8 or PuTTY format",
  );
}

async function decodeArmored(text: string, label: string, passphrase: string): Promise<string> {
  const body = new RegExp(`-----BEGIN ${label}-----(.*?)-----END ${label}-----`, "s").exec(text)?.[1];
  if (body === undefined) throw new RangeError("The key has no END line");
  const data = Buffer.from(body.replace(PEM_HEADERS, "").replaceAll(/\s/g, ""), "base64");
  const cipher = PEM_HEADERS.exec(body)?.[1];
  const file = armor(label, data, cipher === undefined ? "" : `Proc-Type: 4,ENCRYPTED\n${cipher}\n\n`);
  const key = label === OPENSSH_LABEL ? await readOpenSshKey(data, passphrase) : readPem(file, passphrase);
  // Node cannot export the numbers of a DSA key, but ssh2 reads OpenSSH and PEM files with one itself.
  if (key.asymmetricKeyType === "dsa") {
    const { default: ssh } = await import("ssh2");
    const parsed = ssh.utils.parseKey(file, passphrase);
    if (!(parsed instanceof Error)) return parsed.getPrivatePEM();
  }
  return writeOpenSshKey(keyFieldsOf(key));
}

function readPem(file: string, passphrase: string): KeyObject {
  if (!/[ ,]ENCRYPTED\s/.test(file)) return createPrivateKey(file);
  if (passphrase === "") throw missingPassphrase();
  try {
    return createPrivateKey({ key: file, passphrase });
  } catch (error) {
    if (errorCode(error) !== "ERR_OSSL_EVP_UNSUPPORTED") throw wrongPassphrase();
    throw badKey("it is encrypted with an obsolete cipher; save a copy with `ssh-keygen -p -f FILE`");
  }
}
