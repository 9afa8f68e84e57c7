import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DAY_MS, issue, type KeyPair, type Leaf, makeAuthority } from "./authority.ts";

/** Certificates that expire within this time are renewed at start. */
const RENEW_WITHIN_DAYS = 120;

const AUTHORITIES = {
  "server-ca": "k3s-server-ca",
  "client-ca": "k3s-client-ca",
  "request-header-ca": "k3s-request-header-ca",
  "etcd/server-ca": "etcd-server-ca",
  "etcd/peer-ca": "etcd-peer-ca",
} as const;

export type AuthorityName = keyof typeof AUTHORITIES;

/** The files that all servers of a cluster share: contents by path below `server/`. */
export type SharedFiles = Readonly<Record<string, string>>;

/** The keys and certificates of a server, where K3s keeps them: `server/tls`. */
export class ClusterFiles {
  readonly #directory: string;

  /** @param directory `server` in K3s' data directory */
  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Makes the cluster's authorities and the key of its service accounts, unless they are there. */
  async createShared(): Promise<void> {
    const started = Math.floor(Date.now() / 1000);
    for (const [file, commonName] of Object.entries(AUTHORITIES))
      if (!existsSync(this.path(`tls/${file}.crt`)))
        this.#writePair(file, await makeAuthority(`${commonName}@${started}`));
    if (existsSync(this.path("tls/service.key"))) return;
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    this.write("tls/service.key", privateKey.export({ type: "pkcs1", format: "pem" }));
  }

  readShared(): SharedFiles {
    const files = [
      ...Object.keys(AUTHORITIES).flatMap((name) => [`tls/${name}.crt`, `tls/${name}.key`]),
      "tls/service.key",
    ];
    return Object.fromEntries(files.map((file) => [file, this.read(file)]));
  }

  writeShared(files: SharedFiles): void {
    for (const [file, content] of Object.entries(files)) this.write(file, content);
  }

  authority(name: AuthorityName): KeyPair {
    return this.#readPair(name);
  }

  /** A certificate of this server, reissued if its names change or it expires soon. */
  async leaf(file: string, authority: AuthorityName, wanted: Leaf): Promise<KeyPair> {
    if (existsSync(this.path(`tls/${file}.crt`))) {
      const pair = this.#readPair(file);
      if (isFit(pair.certificate, this.authority(authority).certificate, wanted)) return pair;
    }
    const pair = await issue(this.authority(authority), wanted);
    this.#writePair(file, pair);
    return pair;
  }

  path(file: string): string {
    return join(this.#directory, file);
  }

  read(file: string): string {
    return readFileSync(this.path(file), "utf8");
  }

  write(file: string, content: string): void {
    writePrivate(this.path(file), content);
  }

  #readPair(file: string): KeyPair {
    return { certificate: this.read(`tls/${file}.crt`), key: this.read(`tls/${file}.key`) };
  }

  #writePair(file: string, { certificate, key }: KeyPair): void {
    this.write(`tls/${file}.crt`, certificate);
    this.write(`tls/${file}.key`, key);
  }
}

/** Writes a file that only its owner can read. */
export function writePrivate(path: string, content: string, mode = 0o600): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, content, { mode });
  chmodSync(path, mode);
}

function isFit(certificate: string, authority: string, { dnsNames = [], ipAddresses = [] }: Leaf): boolean {
  const leaf = new X509Certificate(certificate);
  const endsSoon = Date.parse(leaf.validTo) - Date.now() < RENEW_WITHIN_DAYS * DAY_MS;
  return (
    !endsSoon &&
    leaf.verify(new X509Certificate(authority).publicKey) &&
    dnsNames.every((name) => leaf.checkHost(name) !== undefined) &&
    ipAddresses.every((address) => leaf.checkIP(address) !== undefined)
  );
}
