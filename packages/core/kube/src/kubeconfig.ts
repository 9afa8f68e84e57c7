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

/** Writes a kubeconfig for a user. Its one context is named after the cluster, so that it can be merged with other kubeconfigs. */
export function formatKubeconfig(cluster: string, admin: KubeAdmin): string {
  const user = `${cluster}-admin`;
  return `apiVersion: v1
kind: Config
clusters:
  - name: ${cluster}
    cluster:
      server: ${admin.server}
      certificate-authority-data: ${admin.authority}
users:
  - name: ${user}
    user:
      client-certificate-data: ${admin.certificate}
      client-key-data: ${admin.key}
contexts:
  - name: ${cluster}
    context:
      cluster: ${cluster}
      user: ${user}
current-context: ${cluster}
`;
}
