import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { buildRequest } from "../../../packages/core/trust/src/certificates/x509-builder.ts";
import { dataDirectory, type NodeIdentity, nodeIdentity, nodeLabels } from "../cli/node-options.ts";
import type { Options } from "../cli/options.ts";
import { type Credentials, type HttpsAnswer, HttpsClient } from "../client/https.ts";
import { KubeClient } from "../client/kube-client.ts";
import { type ClusterToken, hashOf, parseToken } from "../cluster-token.ts";
import type { ServerTls } from "../https-server.ts";
import { messageOf } from "../log.ts";
import type { Machine } from "../machine.ts";
import { type KeyPair, makeKey, toPem } from "../pki/authority.ts";
import { writePrivate } from "../pki/cluster-files.ts";

/** The ALPN name by which a server recognises the clients of its supervisor. */
export const SUPERVISOR_PROTOCOL = "k3s-supervisor";
const PASSWORD_FILE = "/etc/rancher/node/password";

/** A connection to a server's supervisor, whose certificate authority matches the token. */
export interface ServerAccess {
  readonly url: string;
  readonly serverCa: string;
  readonly https: HttpsClient;
}

/** A node that the cluster has accepted. Its certificates and kubeconfigs are in `directory`. */
export interface JoinedNode extends ServerTls {
  readonly node: NodeIdentity;
  readonly labels: Readonly<Record<string, string>>;
  /** `agent` in K3s' data directory. */
  readonly directory: string;
  /** The supervisor, as this node. */
  readonly supervisor: ServerAccess;
  /** Kubernetes' API, as this node. */
  readonly kube: KubeClient;
  /** Kubernetes' API, as kube-proxy, which may see all nodes. */
  readonly proxyKube: KubeClient;
}

/**
 * Checks that a server belongs to the token's cluster.
 *
 * @param userName the user that the token's password belongs to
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
  const https = supervisorClient({ trustsAnybody: true });
  const serverCa = await askSupervisor({ url: base, https }, "/cacerts")
    .catch((error: unknown) => {
      throw new Error(`failed to get CA certs: ${messageOf(error)}`);
    })
    .finally(() => https.close());
  if (token.caHash !== "" && token.caHash !== hashOf(serverCa))
    throw new Error(
      `token CA hash does not match the Cluster CA certificate hash: ${token.caHash} != ${hashOf(serverCa)}`,
    );
  const authorization = authorizationOf(token, userName);
  return { url: base, serverCa, https: supervisorClient({ ca: serverCa, authorization }) };
}

/** @throws Error that names the URL and the status, as K3s does */
export async function askSupervisor(
  { url, https }: Pick<ServerAccess, "url" | "https">,
  path: string,
): Promise<string> {
  return bodyOf(url + path, await https.ask(url + path));
}

/**
 * Gets new certificates for this node, as K3s does at each start.
 *
 * @throws Error in K3s' words, if the server refuses or does not answer
 */
export async function joinNode(
  options: Options,
  machine: Machine,
  access: ServerAccess,
): Promise<JoinedNode> {
  const { url, serverCa } = access;
  const node = nodeIdentity(options, machine);
  const directory = `${dataDirectory(options, machine)}/agent`;
  const request = { access, node, directory, password: nodePassword(machine) };
  const serving = await requestCertificate("serving-kubelet", request);
  const proxy = await requestCertificate("client-kube-proxy", request);
  const client = await requestCertificate("client-kubelet", request);
  const tlsOf = ({ certificate, key }: KeyPair) => ({ ca: serverCa, cert: certificate, key });
  const supervisor = { url, serverCa, https: supervisorClient(tlsOf(client)) };
  const clientCa = await askSupervisor(supervisor, "/v1-k3s/client-ca.crt");
  writePrivate(`${directory}/client-ca.crt`, clientCa);
  writePrivate(`${directory}/server-ca.crt`, serverCa);
  writePrivate(`${directory}/kubelet.kubeconfig`, kubeconfigOf(url, directory, "client-kubelet"));
  writePrivate(`${directory}/kubeproxy.kubeconfig`, kubeconfigOf(url, directory, "client-kube-proxy"));
  const kubeOf = (pair: KeyPair) => new KubeClient(new HttpsClient(tlsOf(pair)), url);
  const clients = { supervisor, kube: kubeOf(client), proxyKube: kubeOf(proxy) };
  return { node, labels: nodeLabels(options), directory, serving, clientCa, ...clients };
}

function supervisorClient(credentials: Credentials): HttpsClient {
  return new HttpsClient({ ...credentials, ALPNProtocols: [SUPERVISOR_PROTOCOL, "http/1.1"] });
}

function authorizationOf({ bootstrap, password }: ClusterToken, userName: string): string {
  if (bootstrap !== undefined) return `Bearer ${bootstrap}`;
  return `Basic ${Buffer.from(`${userName}:${password}`).toString("base64")}`;
}

function bodyOf(url: string, answer: HttpsAnswer): string {
  if (answer.status !== 200) throw new Error(`${url}: ${answer.statusText}`);
  return answer.body;
}

/** As K3s writes it: with the paths of files instead of their content. */
function kubeconfigOf(server: string, directory: string, certificate: string): string {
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
    client-certificate: ${directory}/${certificate}.crt
    client-key: ${directory}/${certificate}.key
`;
}

interface CertificateRequest {
  readonly access: ServerAccess;
  readonly node: NodeIdentity;
  readonly directory: string;
  readonly password: string;
}

/** A node that has joined before shows its old certificate first, so its token may have expired. */
async function requestCertificate(
  name: string,
  { access, node, directory, password }: CertificateRequest,
): Promise<KeyPair> {
  const keys = makeKey();
  const url = `${access.url}/v1-k3s/${name}.crt`;
  const request = {
    method: "POST",
    headers: {
      "k3s-node-name": node.name,
      "k3s-node-password": password,
      "k3s-node-ip": node.addresses.join(","),
    },
    body: Buffer.from((await buildRequest(node.name, keys)).replaceAll(/-----[^-]+-----|\s/g, ""), "base64"),
  };
  const former = formerClient(access.serverCa, directory);
  let answer = await (former ?? access.https).ask(url, request).finally(() => former?.close());
  if (answer.status === 401 && former !== undefined) answer = await access.https.ask(url, request);
  if (answer.status === 403)
    throw new Error(
      `Node password rejected, duplicate hostname or contents of '${PASSWORD_FILE}' may not match server node-passwd entry, try enabling a unique node name with the --with-node-id flag`,
    );
  const pair = { certificate: bodyOf(url, answer), key: toPem(keys.privateKey) };
  writePrivate(`${directory}/${name}.crt`, pair.certificate);
  writePrivate(`${directory}/${name}.key`, pair.key);
  return pair;
}

function formerClient(serverCa: string, directory: string): HttpsClient | undefined {
  const [cert, key] = [`${directory}/client-kubelet.crt`, `${directory}/client-kubelet.key`];
  if (!existsSync(cert) || !existsSync(key)) return undefined;
  return supervisorClient({ ca: serverCa, cert: readFileSync(cert), key: readFileSync(key) });
}

/** Made once per machine. It tells this machine from another one of the same name. */
function nodePassword(machine: Machine): string {
  const file = machine.path(PASSWORD_FILE);
  if (!existsSync(file)) writePrivate(file, `${randomBytes(16).toString("hex")}\n`);
  return readFileSync(file, "utf8").trim();
}
