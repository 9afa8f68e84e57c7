import type { RootAccess } from "@pi-controller/hosts";
import { runChecked } from "@pi-controller/hosts";
import { AGENT_FOLDER, installedRecord, KUBECONFIG, PROGRAM, SERVER_TOKEN } from "@pi-controller/hosts/k3s";
import { MeshError } from "@pi-controller/schema";

/** Reads a secret that a server has written for its admins. */
export async function readSecret(access: RootAccess, what: "kubeconfig" | "server token"): Promise<string> {
  await installedRecord(access);
  const text = await access.read(what === "kubeconfig" ? KUBECONFIG : SERVER_TOKEN);
  if (text === undefined) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `No ${what} found: K3s has not run as a server on this machine yet`,
    );
  }
  return what === "kubeconfig" ? text : text.trim();
}

/** The kubelet's kubeconfig, with the files that it refers to embedded. */
export async function readNodeKubeconfig(access: RootAccess): Promise<string> {
  await installedRecord(access);
  const read = async (name: string) => (await access.read(`${AGENT_FOLDER}/${name}`)) ?? "";
  const server = /^\s+server: "?(https:[^\s"]+)/m.exec(await read("kubelet.kubeconfig"))?.[1] ?? "";
  const authority = await read("server-ca.crt");
  const certificate = await read("client-kubelet.crt");
  const key = await read("client-kubelet.key");
  if ([server, authority, certificate, key].includes("")) {
    throw new MeshError("FAILED_PRECONDITION", "K3s on this machine has not joined its cluster yet");
  }
  const data = (pem: string) => Buffer.from(pem).toString("base64");
  return `apiVersion: v1
kind: Config
clusters:
  - name: default
    cluster:
      server: ${server}
      certificate-authority-data: ${data(authority)}
users:
  - name: node
    user:
      client-certificate-data: ${data(certificate)}
      client-key-data: ${data(key)}
contexts:
  - name: default
    context:
      cluster: default
      user: node
current-context: default
`;
}

/** @returns a token that lets only agents join, for `ttlMs` */
export async function createAgentToken(access: RootAccess, ttlMs: number): Promise<string> {
  await readSecret(access, "kubeconfig");
  const lifetime = `${Math.ceil(ttlMs / 1_000)}s`;
  return (await runChecked(access, PROGRAM, ["token", "create", "--ttl", lifetime])).trim();
}
