import { readFileSync } from "node:fs";
import { MeshError } from "@pi-controller/schema";

/** The way to one API. */
interface KubeServer {
  /** As `https://127.0.0.1:6443`. */
  readonly server: string;
  /** PEM, in base64, as keys and certificates below. */
  readonly authority: string;
}

/** What a kubeconfig of K3s holds: the way to one API as the user that a certificate names. A secret. */
export interface KubeAdmin extends KubeServer {
  readonly certificate: string;
  readonly key: string;
}

/** By certificate, or by the token of a service account, which is renewed in its file while it is used. Secrets. */
export type KubeAccess = KubeAdmin | (KubeServer & { readonly token: () => string });

/**
 * Reads the file that K3s writes. It has one cluster and one user, so these lines are all there is to it.
 *
 * @throws MeshError FAILED_PRECONDITION, which shows nothing of the text
 */
export function parseKubeconfig(text: string): KubeAdmin {
  return {
    ...serverIn(text),
    certificate: demandField(text, "client-certificate-data", BASE64),
    key: demandField(text, "client-key-data", BASE64),
  };
}

/** Likewise, also for a user that has a `tokenFile`. @throws MeshError as `parseKubeconfig` */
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
  throw new MeshError("FAILED_PRECONDITION", `K3s' kubeconfig on this node has no ${name} that can be used`);
}

function fieldOf(text: string, name: string, value: RegExp): string | undefined {
  return new RegExp(`^\\s+(?:- )?${name}: "?(${value.source})"?\\s*$`, "m").exec(text)?.[1];
}

/** A kubeconfig for people: one context, called after the cluster, so that it merges with those of others. */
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
