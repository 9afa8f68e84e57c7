import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import { outsideAuthority } from "../testing/own-certificates.ts";
import { parseCertificate } from "./parse-certificate.ts";

const { intermediate, issue, root } = await outsideAuthority();
const { cert, key, leaf } = await issue(["pi.example.org"]);
const other = await issue(["other.example.org"]);

const keyAs = (type: "pkcs1" | "pkcs8" | "sec1", pem: string, options = {}) =>
  createPrivateKey(pem).export({ type, format: "pem", ...options });

it("reads the names, issuer and fingerprint", async () => {
  expect(parseCertificate(await issue(["Pi.Example.org", "*.example.org"])).names).toEqual([
    "pi.example.org",
    "*.example.org",
  ]);
  expect(parseCertificate({ cert, key })).toMatchObject({
    issuer: "Test Intermediate",
    fingerprint: new X509Certificate(leaf).fingerprint256,
  });
});

it("leaves .local names and localhost to the mesh's certificate", async () => {
  const { names } = parseCertificate(await issue(["pi.local", "*.local", "localhost", "pi.example.org"]));
  expect(names).toEqual(["pi.example.org"]);
});

const EC_PARAMETERS = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";

it.each([
  ["a chain in reverse order", intermediate + leaf, key],
  ["a repeated intermediate", cert + intermediate, key],
  ["another server's certificate", other.leaf + cert, key],
  ["a combined file with the key first", key + cert, key + cert],
  ["a combined file with the key last", cert + key, cert + key],
  ["CRLF line ends", cert.replaceAll("\n", "\r\n"), key.replaceAll("\n", "\r\n")],
  ["indented lines", cert.replace(/^/gm, "  "), key.replace(/^/gm, "\t")],
  ["files that were joined without a line end", leaf.trim() + intermediate, key.trim()],
  ["text between the blocks", `Bag Attributes\n${leaf}subject=CN = x\n${intermediate}`, key],
  ["an EC key after its parameters", cert, EC_PARAMETERS + keyAs("sec1", key)],
])("accepts %s", (_what, certText, keyText) => {
  expect(parseCertificate({ cert: certText, key: keyText })).toMatchObject({ cert, key });
});

it("sorts a chain of three", () => {
  expect(parseCertificate({ cert: root + leaf + intermediate, key }).cert).toBe(cert + root);
});

it("accepts an RSA key in PKCS #1", async () => {
  const rsa = await issue(["pi.example.org"], { keys: generateKeyPairSync("rsa", { modulusLength: 2_048 }) });
  expect(parseCertificate({ cert: rsa.cert, key: keyAs("pkcs1", rsa.key) }).key).toBe(rsa.key);
});

it("takes the longest-lasting of several certificates for one key", async () => {
  const keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const [old, renewed] = [
    await issue(["a.example.org"], { keys, days: 1 }),
    await issue(["a.example.org"], { keys }),
  ];
  expect(parseCertificate({ cert: old.cert + renewed.cert, key: old.key }).cert).toBe(renewed.cert);
});

const encryption = { cipher: "aes-256-cbc", passphrase: "secret" };
const weak = await issue(["pi.example.org"], { keys: generateKeyPairSync("rsa", { modulusLength: 512 }) });

it.each([
  ["an empty file", { cert: "\n", key }, "certificate file is empty"],
  ["a file that ends within its chain", { cert: cert.slice(0, -100), key }, "certificate file is incomplete"],
  ["half a key", { cert, key: key.slice(0, 100) }, "key file is incomplete"],
  ["a certificate that lost a line", { cert: cert.replace(/\n.*\n/, "\n"), key }, "file is damaged"],
  ["swapped files", { cert: key, key: cert }, "contains no certificate"],
  ["DER", { cert: new X509Certificate(leaf).raw.toString("latin1"), key }, "no certificate in PEM format"],
  ["a missing key", { cert, key: cert }, "No private key"],
  ["another certificate's key", { cert, key: other.key }, "does not belong"],
  ["an encrypted PKCS #8 key", { cert, key: keyAs("pkcs8", key, encryption) }, "encrypted"],
  ["an encrypted EC key", { cert, key: keyAs("sec1", key, encryption) }, "encrypted"],
  ["a certificate for .local alone", await issue(["pi.local"]), "no usable host name"],
  ["a key that is too short for TLS", weak, "TLS cannot use"],
])("refuses %s", (_what, texts, message) => {
  expect(() => parseCertificate(texts)).toThrow(message);
});
