import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { buildRequest } from "../../../packages/core/trust/src/certificates/x509-builder.ts";
import { type HttpsAnswer, HttpsClient } from "../client/https.ts";
import { type ClusterToken, hashOf, parseToken } from "../cluster-token.ts";
import type { Machine } from "../machine.ts";
import { type KeyPair, makeKey, toPem } from "../pki/authority.ts";
import { writePrivate } from "../pki/cluster-files.ts";

const PASSWORD_FILE = "/etc/rancher/node/password";

export interface NodeIdentity {
  readonly name: string;
  readonly addresses: readonly string[];
}

/** Access to a cluster's servers, whose certificate authority was checked against the token. */
export interface ServerAccess {
  readonly url: string;
  readonly serverCa: string;
  readonly https: HttpsClient;
}

/**
 * Finds out whether a server is the one that the token speaks of.
 *
 * @param userName the user that the password belongs to: `server` or `node`
 * @throws Error in K3s' words
 */
export async function reachServer(
  url: string,
  tokenText: string,
  userName: "server" | "node",
): Promise<ServerAccess> {
  if (!url.startsWith("https://"))
    throw new Error(`only https:// URLs are supported, invalid scheme: ${url}`);
  const token = parseToken(tokenText);
  const base = url.replace(/\/+$/, "");
  const stranger = new HttpsClient({ trustsAnybody: true });
  try {
    const answer = await stranger.ask(`${base}/cacerts`).catch((error: unknown) => {
      throw new Error(`failed to get CA certs: ${error instanceof Error ? error.message : String(error)}`);
    });
    if (answer.status !== 200)
      throw new Error(`failed to get CA certs: ${base}/cacerts: ${answer.statusText}`);
    const serverCa = answer.body;
    if (token.caHash !== "" && token.caHash !== hashOf(serverCa))
      throw new Error(
        `token CA hash does not match the Cluster CA certificate hash: ${token.caHash} != ${hashOf(serverCa)}`,
      );
    const https = new HttpsClient({ ca: serverCa, authorization: authorizationOf(token, userName) });
    return { url: base, serverCa, https };
  } finally {
    stranger.close();
  }
}

function authorizationOf({ bootstrap, password }: ClusterToken, userName: string): string {
  if (bootstrap !== undefined) return `Bearer ${bootstrap}`;
  return `Basic ${Buffer.from(`${userName}:${password}`).toString("base64")}`;
}

/** Asks K3s' part of a server. @throws Error that names the URL and the status, as K3s does */
export async function askSupervisor(
  { url, https }: Pick<ServerAccess, "url" | "https">,
  path: string,
): Promise<string> {
  return bodyOf(`${url}${path}`, await https.ask(`${url}${path}`));
}

function bodyOf(url: string, answer: HttpsAnswer): string {
  if (answer.status !== 200) throw new Error(`${url}: ${answer.statusText}`);
  return answer.body;
}

export interface KubeletCredentials {
  /** With which it asks servers. */
  readonly client: KeyPair;
  /** Which it shows on its own port. */
  readonly serving: KeyPair;
}

/**
 * Gets the certificates of a node. One that has been here before shows its old certificate, so that its token may be over.
 *
 * @param directory `agent` in K3s' data directory
 */
export async function certifyNode(
  machine: Machine,
  access: ServerAccess,
  node: NodeIdentity,
  directory: string,
): Promise<KubeletCredentials> {
  const serving = await certificateFor("serving-kubelet", machine, access, node, directory);
  const client = await certificateFor("client-kubelet", machine, access, node, directory);
  writePrivate(`${directory}/server-ca.crt`, access.serverCa);
  writePrivate(`${directory}/kubelet.kubeconfig`, kubeletKubeconfig(access.url, directory));
  return { client, serving };
}

/** As K3s writes it: with the names of files, and not what is in them. */
function kubeletKubeconfig(server: string, directory: string): string {
  return `apiVersion: v1
clusters:
- cluster:
    server: ${server}
    certificate-authority: ${directory}/server-ca.crt
  name: local
contexts:
- context:
    cluster: local
    namespace: default
    user: user
  name: Default
current-context: Default
kind: Config
preferences: {}
users:
- name: user
  user:
    client-certificate: ${directory}/client-kubelet.crt
    client-key: ${directory}/client-kubelet.key
`;
}

async function certificateFor(
  name: string,
  machine: Machine,
  access: ServerAccess,
  node: NodeIdentity,
  directory: string,
): Promise<KeyPair> {
  const keys = makeKey();
  const pem = buildRequest(node.name, keys);
  const der = Buffer.from(pem.replaceAll(/-----[^-]+-----|\s/g, ""), "base64");
  const url = `${access.url}/v1-k3s/${name}.crt`;
  const request = {
    method: "POST",
    headers: {
      "k3s-node-name": node.name,
      "k3s-node-password": nodePassword(machine),
      "k3s-node-ip": node.addresses.join(","),
    },
    body: der,
  };
  const former = formerClient(access.serverCa, directory);
  let answer = await (former ?? access.https).ask(url, request);
  former?.close();
  if (answer.status === 401 && former !== undefined) answer = await access.https.ask(url, request);
  if (answer.status === 403)
    throw new Error(
      `Node password rejected, duplicate hostname or contents of '${PASSWORD_FILE}' may not match server node-passwd entry, try enabling a unique node name with the --with-node-id flag`,
    );
  const certificate = bodyOf(url, answer);
  const key = toPem(keys.privateKey);
  writePrivate(`${directory}/${name}.crt`, certificate);
  writePrivate(`${directory}/${name}.key`, key);
  return { certificate, key };
}

function formerClient(serverCa: string, directory: string): HttpsClient | undefined {
  const [cert, key] = [`${directory}/client-kubelet.crt`, `${directory}/client-kubelet.key`];
  if (!existsSync(cert) || !existsSync(key)) return undefined;
  return new HttpsClient({ ca: serverCa, cert: readFileSync(cert), key: readFileSync(key) });
}

/** Made once for a machine: it is what tells it from another one of the same name. */
function nodePassword(machine: Machine): string {
  const file = machine.path(PASSWORD_FILE);
  if (!existsSync(file)) writePrivate(file, `${randomBytes(16).toString("hex")}\n`);
  return readFileSync(file, "utf8").trim();
}
