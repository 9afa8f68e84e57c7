import type { KeyPair } from "../pki/authority.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** A kubeconfig with the cluster's address and an admin certificate. */
export function kubeconfig(server: string, serverCa: string, admin: KeyPair): string {
  return `apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: ${base64(serverCa)}
    server: ${server}
  name: default
contexts:
- context:
    cluster: default
    user: default
  name: default
current-context: default
kind: Config
preferences: {}
users:
- name: default
  user:
    client-certificate-data: ${base64(admin.certificate)}
    client-key-data: ${base64(admin.key)}
`;
}
