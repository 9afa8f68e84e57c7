import { readFileSync } from "node:fs";
import { MeshError } from "@pi-controller/schema";

/** The address and certificate authority of an API server. */
interface KubeServer {
  /** Such as `https://127.0.0.1:6443`. */
  readonly server: string;
  /** Base64-encoded PEM, like the key and certificate below. */
  readonly authority: string;
}

/** The content of a K3s kubeconfig: a server, and a client certificate with its key. It is secret. */
export interface KubeAdmin extends KubeServer {
  readonly certificate: string;
  readonly key: string;
}

/** Secret credentials: a client certificate, or a service account's token, which is rotated in its file while in use. */
export type KubeAccess = KubeAdmin | (KubeServer & { readonly token: () => string });

/**
 * Reads the kubeconfig that K3s writes. That has one cluster and one user, so no YAML parser is needed.
 *
 * @throws MeshError FAILED_PRECONDITION, which does not reveal the text
 */
export function parseKubeconfig(text: string): KubeAdmin {
  return {
    ...serverIn(text),
    certificate: demandField(text, "client-certificate-data", BASE64),
    key: demandField(text, "client-key-data", BASE64),
  };
}

/** Like `parseKubeconfig`, with the same errors, but also accepts a user with a `tokenFile`. */
export function parseKubeAccess(text: string): KubeAccess {
  const tokenFile = fieldOf(text, "tokenFile", /\/[^\s"]+/);
  if (tokenFile === undefined) return parseKubeconfig(text);
  return { ...serverIn(text), token: () => readFileSync(tokenFile, "utf8").trim() };
}

const BASE64 = /[A-Za-z0-9+/]+=*/;

function serverIn(text: string): KubeServer {
  return {
    server: demandField(text, "server", /https:\/\/[^\s"]+/),
    authority: demandField(text, "certificate-authority-data", BASE64),
  };
}

function demandField(text: string, name: string, value: RegExp): string {
  const found = fieldOf(text, name, value);
  if (found !== undefined) return found;
  throw new MeshError("FAILED_PRECONDITION", `The K3s kubeconfig on this node has no usable ${name}`);
}

function fieldOf(text: string, name: string, value: RegExp): string | undefined {
  return new RegExp(`^\\s+(?:- )?${name}: "?(${value.source})"?\\s*$`, "m").exec(text)?.[1];
}

/** Further ways to reach a cluster that has several servers. */
interface KubeRoutes {
  /** An HTTP proxy that may connect to any server, and a name that all their certificates have. */
  readonly proxy?: { readonly url: string; readonly tlsName: string } | undefined;
  /** Each gets a context `CLUSTER@NAME`, which bypasses the proxy. */
  readonly spareServers?: readonly { readonly name: string; readonly server: string }[];
}

/** Writes a kubeconfig for a user. Its contexts are named after the cluster, so that it can be merged with other kubeconfigs. */
export function formatKubeconfig(
  cluster: string,
  admin: KubeAdmin,
  { proxy, spareServers = [] }: KubeRoutes = {},
): string {
  const user = `${cluster}-admin`;
  const proxyLines = proxy ? `\n      proxy-url: ${proxy.url}\n      tls-server-name: ${proxy.tlsName}` : "";
  const entries = [
    { name: cluster, server: admin.server, more: proxyLines },
    ...spareServers.map(({ name, server }) => ({ name: `${cluster}@${name}`, server, more: "" })),
  ];
  const clusters = entries.map(
    ({ name, server, more }) => `
  - name: ${name}
    cluster:
      server: ${server}${more}
      certificate-authority-data: ${admin.authority}`,
  );
  const contexts = entries.map(
    ({ name }) => `
  - name: ${name}
    context:
      cluster: ${name}
      user: ${user}`,
  );
  return `apiVersion: v1
kind: Config
clusters:${clusters.join("")}
users:
  - name: ${user}
    user:
      client-certificate-data: ${admin.certificate}
      client-key-data: ${admin.key}
contexts:${contexts.join("")}
current-context: ${cluster}
`;
}
