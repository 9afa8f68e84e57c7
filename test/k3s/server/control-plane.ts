import { connect } from "node:net";
import { startComponent } from "../component.ts";
import { KINE_SOCKET, type ServerContext } from "../datastore/datastore.ts";
import { clientUrl, etcdClientCertificate } from "../datastore/etcd-member.ts";
import { splice } from "../tcp.ts";
import type { Acceptor } from "./api-port.ts";
import { adminCertificate } from "./client-files.ts";
import type { CriticalSettings } from "./critical-settings.ts";
import { kubeconfig } from "./kubeconfig.ts";

const ISSUER = "https://kubernetes.default.svc.cluster.local";

export interface ControlPlaneOptions {
  readonly settings: CriticalSettings;
  /** The API server listens on the port after this one, as in K3s. */
  readonly port: number;
  readonly hasEtcd: boolean;
}

/**
 * Starts the real API server.
 *
 * @returns a function that passes a connection on to it
 */
export async function startApiServer(
  context: ServerContext,
  { settings, port, hasEtcd }: ControlPlaneOptions,
): Promise<Acceptor> {
  const { options, machine, files, node } = context;
  await files.leaf("client-kube-apiserver", "client-ca", {
    commonName: "system:apiserver",
    organizations: ["system:masters"],
    usage: "client",
  });
  const flags = {
    ...(hasEtcd ? await etcdFlags(context) : { "etcd-servers": `unix://${KINE_SOCKET}` }),
    "bind-address": machine.ownAddress,
    "secure-port": port + 1,
    "advertise-address": node.addresses[0],
    // A Service cannot have the loopback address of a simulated machine as its endpoint.
    "endpoint-reconciler-type": machine.isPlayed ? "none" : undefined,
    "service-cluster-ip-range": settings["service-cidr"],
    "allow-privileged": true,
    "anonymous-auth": false,
    "authorization-mode": ["Node", "RBAC"],
    "enable-admission-plugins": "NodeRestriction",
    "enable-bootstrap-token-auth": true,
    "tls-cert-file": "tls/serving-kube-apiserver.crt",
    "tls-private-key-file": "tls/serving-kube-apiserver.key",
    "client-ca-file": "tls/client-ca.crt",
    "kubelet-certificate-authority": "tls/server-ca.crt",
    "kubelet-client-certificate": "tls/client-kube-apiserver.crt",
    "kubelet-client-key": "tls/client-kube-apiserver.key",
    "kubelet-preferred-address-types": "InternalIP",
    "api-audiences": [ISSUER, "k3s"],
    "service-account-issuer": ISSUER,
    "service-account-key-file": "tls/service.key",
    "service-account-signing-key-file": "tls/service.key",
    profiling: false,
  };
  const extraFlags = options.values("kube-apiserver-arg");
  startComponent(machine, {
    name: "apiserver",
    program: "kube-apiserver",
    flags,
    extraFlags,
    cwd: files.path(""),
  });
  return (socket) => splice(socket, connect({ host: machine.loopback, port: port + 1, noDelay: true }));
}

async function etcdFlags({ files, node }: ServerContext): Promise<Record<string, string>> {
  await etcdClientCertificate(files);
  return {
    "etcd-servers": clientUrl(node.addresses[0]),
    "etcd-cafile": "tls/etcd/server-ca.crt",
    "etcd-certfile": "tls/etcd/client.crt",
    "etcd-keyfile": "tls/etcd/client.key",
  };
}

/** Starts the real controller manager and scheduler. The API server must be ready. */
export async function startControllers(
  context: ServerContext,
  { settings, port, hasEtcd }: ControlPlaneOptions,
): Promise<void> {
  const { options, machine, files } = context;
  const url = `https://${machine.loopback}:${port + 1}`;
  const serverCa = files.authority("server-ca").certificate;
  files.write("cred/admin.kubeconfig", kubeconfig(url, serverCa, await adminCertificate(files)));
  // With SQLite there is no other server to compete with.
  const common = { kubeconfig: "cred/admin.kubeconfig", "secure-port": 0, "leader-elect": hasEtcd };
  const cwd = files.path("");
  startComponent(machine, {
    name: "controller",
    program: "kube-controller-manager",
    flags: {
      ...common,
      controllers: ["*", "tokencleaner"],
      "allocate-node-cidrs": true,
      "cluster-cidr": settings["cluster-cidr"],
      "service-cluster-ip-range": settings["service-cidr"],
      "root-ca-file": "tls/server-ca.crt",
      "service-account-private-key-file": "tls/service.key",
      "node-monitor-grace-period": `${machine.graceMs}ms`,
      "node-monitor-period": `${machine.graceMs / 8}ms`,
      // The default is below /usr, which the controller manager would create.
      "flex-volume-plugin-dir": files.path("volume-plugins"),
    },
    extraFlags: options.values("kube-controller-manager-arg"),
    cwd,
  });
  const extraFlags = options.values("kube-scheduler-arg");
  startComponent(machine, { name: "scheduler", program: "kube-scheduler", flags: common, extraFlags, cwd });
}
