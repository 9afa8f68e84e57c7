import { createHash } from "node:crypto";

const PREFIX = "K10";
const BOOTSTRAP = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;

/** A token for joining a cluster: a cluster password, or an expiring bootstrap token. */
export interface ClusterToken {
  /** SHA-256 of the cluster's CA certificate; empty when the token doesn't pin it. */
  readonly caHash: string;
  readonly userName: string;
  readonly password: string;
  /** `id.secret`, of `k3s token create`. */
  readonly bootstrap?: string;
}

/** Reads `K10<hash>::<user>:<password>`, `K10<hash>::<id>.<secret>`, a bare password or a bare bootstrap token. @throws Error */
export function parseToken(text: string): ClusterToken {
  if (text === "") throw new Error("token must not be empty");
  const [caHash = "", ...rest] = text.startsWith(PREFIX)
    ? text.slice(PREFIX.length).split("::")
    : ["", ...bare(text)];
  const credentials = rest.join("::");
  if (caHash !== "" && caHash.length !== 64) throw new Error("invalid token CA hash length");
  if (BOOTSTRAP.test(credentials)) return { caHash, userName: "", password: "", bootstrap: credentials };
  const [, userName = "", password = ""] = /^([^:]*):(.+)$/s.exec(credentials) ?? [];
  if (password === "") throw new Error("invalid token format");
  return { caHash, userName, password };
}

function bare(text: string): string[] {
  return [BOOTSTRAP.test(text) ? text : `:${text}`];
}

export function formatToken(credentials: string, caCertificate: string): string {
  return `${PREFIX}${hashOf(caCertificate)}::${credentials}`;
}

/** K3s hashes the file's bytes, line breaks and all. */
export function hashOf(caCertificate: string): string {
  return createHash("sha256").update(caCertificate).digest("hex");
}
