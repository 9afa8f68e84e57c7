import type { Options } from "../cli/options.ts";
import { formatToken } from "../cluster-token.ts";
import type { Machine } from "../machine.ts";
import type { KeyPair } from "../pki/authority.ts";
import { type ClusterFiles, writePrivate } from "../pki/cluster-files.ts";
import { kubeconfig } from "./kubeconfig.ts";
import type { Passwords } from "./passwords.ts";

const KUBECONFIG = "/etc/rancher/k3s/k3s.yaml";

export function adminCertificate(files: ClusterFiles): Promise<KeyPair> {
  const admin = { commonName: "system:admin", organizations: ["system:masters"], usage: "client" } as const;
  return files.leaf("client-admin", "client-ca", admin);
}

/** Writes the kubeconfig and join tokens that users and other machines need. */
export async function writeClientFiles(
  options: Options,
  machine: Machine,
  files: ClusterFiles,
  { server, agent }: Passwords,
  url: string,
): Promise<void> {
  const serverCa = files.authority("server-ca").certificate;
  const admin = await adminCertificate(files);
  const mode = Number.parseInt(options.text("write-kubeconfig-mode") ?? "600", 8);
  writePrivate(
    machine.path(options.text("write-kubeconfig") ?? KUBECONFIG),
    kubeconfig(url, serverCa, admin),
    mode,
  );
  const serverToken = `${formatToken(`server:${server}`, serverCa)}\n`;
  files.write("token", serverToken);
  files.write("node-token", serverToken);
  files.write(
    "agent-token",
    agent === undefined ? serverToken : `${formatToken(`node:${agent}`, serverCa)}\n`,
  );
}
