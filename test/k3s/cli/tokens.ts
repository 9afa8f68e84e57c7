import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { reachServer } from "../agent/join.ts";
import { kubeTime } from "../client/object.ts";
import { formatToken } from "../cluster-token.ts";
import { FatalError } from "../log.ts";
import type { Machine } from "../machine.ts";
import { type ClusterAccess, clusterAccess } from "./cluster-access.ts";
import type { Flag } from "./flags.ts";
import { dataDirectory } from "./node-options.ts";
import type { Options } from "./options.ts";

const SECRETS = "/api/v1/namespaces/kube-system/secrets";
const CHARACTERS = "abcdefghijklmnopqrstuvwxyz0123456789";
const TOKEN = /^([a-z0-9]{6})\.([a-z0-9]{16})$/;
const DEFAULT_TTL = "24h0m0s";

export const tokenFlags: readonly Flag[] = [
  { name: "kubeconfig", kind: "text", env: "KUBECONFIG" },
  { name: "new-token", kind: "text" },
  { name: "ttl", kind: "text" },
  { name: "description", kind: "text" },
  { name: "usages", kind: "list" },
  { name: "groups", kind: "list" },
  { name: "output", kind: "text", short: "o" },
  { name: "data-dir", kind: "text", short: "d" },
];

/** `k3s token create` prints a token that lets agents join until it expires; `k3s token rotate` changes the server token. */
export async function runToken(options: Options, machine: Machine): Promise<void> {
  const [action, given] = options.operands;
  if (action === "rotate") return rotate(options, machine);
  if (action !== "create") throw new FatalError(`No help topic for '${action ?? ""}'`);
  const access = clusterAccess(machine.path(options.text("kubeconfig") ?? "/etc/rancher/k3s/k3s.yaml"));
  console.log(await createToken(access, options, given));
}

/** Follows `Rotate` in K3s' pkg/cli/token/token.go at commit 0678ae99, which logs in with the server's token file. */
async function rotate(options: Options, machine: Machine): Promise<void> {
  const token = readFileSync(`${dataDirectory(options, machine)}/server/token`, "utf8").trim();
  const { https, url } = await reachServer(`https://${machine.loopback}:6443`, token, "server");
  const body = JSON.stringify({ newToken: options.text("new-token") ?? "" });
  const answer = await https.ask(`${url}/v1-k3s/token`, { method: "PUT", body });
  if (answer.status >= 300) throw new FatalError(`${url}/v1-k3s/token: ${answer.statusText}`);
  console.log("Token rotated, restart k3s nodes with new token");
}

async function createToken(
  { client, serverCa }: ClusterAccess,
  options: Options,
  given: string | undefined,
): Promise<string> {
  const token = given ?? `${randomText(6)}.${randomText(16)}`;
  const [, id, secret] = TOKEN.exec(token) ?? [];
  if (id === undefined || secret === undefined)
    throw new FatalError(
      `the bootstrap token "${token}" was not of the form "\\A([a-z0-9]{6})\\.([a-z0-9]{16})\\z"`,
    );
  const ttlMs = parseDuration(options.text("ttl") ?? DEFAULT_TTL);
  const groups = options.list("groups");
  const fields = {
    "token-id": id,
    "token-secret": secret,
    "usage-bootstrap-authentication": "true",
    "usage-bootstrap-signing": "true",
    "auth-extra-groups":
      groups.length === 0 ? "system:bootstrappers:k3s:default-node-token" : groups.join(","),
    ...(options.text("description") === undefined ? {} : { description: options.text("description") }),
    ...(ttlMs === 0 ? {} : { expiration: kubeTime(Date.now() + ttlMs) }),
  };
  await client.create(SECRETS, {
    metadata: { name: `bootstrap-token-${id}` },
    type: "bootstrap.kubernetes.io/token",
    data: Object.fromEntries(
      Object.entries(fields).map(([name, text = ""]) => [name, Buffer.from(text).toString("base64")]),
    ),
  });
  return formatToken(token, serverCa);
}

function randomText(length: number): string {
  return Array.from({ length }, () => CHARACTERS[randomInt(CHARACTERS.length)]).join("");
}

/** As Go writes durations: `24h0m0s`, `1h30m`, `500ms`; 0 is for ever. */
export function parseDuration(text: string): number {
  const units: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000, ms: 1 };
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|h|m|s)/g)];
  if (text !== "0" && parts.map(([part]) => part).join("") !== text)
    throw new FatalError(`time: invalid duration "${text}"`);
  return parts.reduce((sum, [, count, unit = ""]) => sum + Number(count) * (units[unit] ?? 0), 0);
}
