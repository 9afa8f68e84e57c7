import { randomBytes, scryptSync } from "node:crypto";
import type { KubeClient } from "../client/kube-client.ts";
import { textAt } from "../client/object.ts";
import { StatusError } from "../client/status-error.ts";

const SECRETS = "/api/v1/namespaces/kube-system/secrets";
const COST = 2 ** 12;

/**
 * Checks a node's password against the one that it first joined with, which is kept in the secret
 * `NODE.node-password.k3s`. Another machine of the same name is refused until that secret is deleted.
 *
 * @throws StatusError 403 if the password differs
 */
export async function verifyNodePassword(
  kube: KubeClient,
  nodeName: string,
  password: string,
): Promise<void> {
  const name = `${nodeName}.node-password.k3s`.toLowerCase();
  const known = await kube.find(`${SECRETS}/${name}`);
  if (known === undefined) {
    const data = { hash: Buffer.from(hash(password, randomBytes(8))).toString("base64") };
    await kube.create(SECRETS, {
      metadata: { name },
      type: "k3s.cattle.io/node-password",
      immutable: true,
      data,
    });
    return;
  }
  const expected = Buffer.from(textAt(known, "data", "hash") ?? "", "base64").toString();
  if (hash(password, Buffer.from(expected.split(":")[1] ?? "", "hex")) === expected) return;
  throw new StatusError(
    403,
    "Forbidden",
    `unable to verify password for node ${nodeName}: hash does not match`,
  );
}

function hash(password: string, salt: Buffer): string {
  return `$1:${salt.toString("hex")}:${scryptSync(password, salt, 32, { N: COST }).toString("base64")}`;
}
