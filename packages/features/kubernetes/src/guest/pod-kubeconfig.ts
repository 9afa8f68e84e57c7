import { existsSync, readFileSync } from "node:fs";
import { isIPv6 } from "node:net";

/**
 * Builds a kubeconfig from the service account that is mounted into a pod. Returns undefined outside a pod.
 *
 * @param env the container's environment
 * @param directory contains the account's token
 */
export function podKubeconfig(
  {
    KUBERNETES_SERVICE_HOST: host,
    KUBERNETES_SERVICE_PORT: port = "443",
  }: Readonly<Record<string, string | undefined>>,
  directory = "/var/run/secrets/kubernetes.io/serviceaccount",
): string | undefined {
  if (host === undefined || !existsSync(`${directory}/token`)) return undefined;
  const authority = readFileSync(`${directory}/ca.crt`).toString("base64");
  return `apiVersion: v1
kind: Config
clusters:
  - cluster:
      server: https://${isIPv6(host) ? `[${host}]` : host}:${port}
      certificate-authority-data: ${authority}
users:
  - user:
      tokenFile: ${directory}/token
`;
}
