import { urlHost } from "@pi-controller/runtime";
import type { StoreContainer, Topology } from "../topology.ts";

export const CLUSTER_STATE_VARIABLE = "ETCD_INITIAL_CLUSTER_STATE";

export interface EtcdOptions extends Topology {
  /** Serves /health and /metrics without TLS, because the kubelet's probes cannot present a certificate. */
  readonly healthPort: number;
  /** Holds `ca.crt`, `server.crt`, `server.key`, `client.crt` and `client.key`. */
  readonly certificateDirectory: string;
  readonly quotaBytes: number;
}

export function etcdContainers(options: EtcdOptions): StoreContainer[] {
  const { hosts, clientPort, peerPort, healthPort, quotaBytes } = options;
  const listenAddress = urlHost(options.listenAddress);
  const file = (name: string) => `${options.certificateDirectory}/${name}`;
  const tls = (prefix: string) => ({
    [`${prefix}trusted-ca-file`]: file("ca.crt"),
    [`${prefix}cert-file`]: file("server.crt"),
    [`${prefix}key-file`]: file("server.key"),
    [`${prefix}client-cert-auth`]: true,
  });
  const flags = {
    name: "$(POD_NAME)",
    "data-dir": "etcd",
    "listen-client-urls": `https://${listenAddress}:${clientPort}`,
    "advertise-client-urls": `https://$(POD_NAME):${clientPort}`,
    "listen-peer-urls": `https://${listenAddress}:${peerPort}`,
    "initial-advertise-peer-urls": `https://$(POD_NAME):${peerPort}`,
    "initial-cluster": hosts.map((host) => `${host}=https://${host}:${peerPort}`).join(","),
    "listen-metrics-urls": `http://${listenAddress}:${healthPort}`,
    ...tls(""),
    ...tls("peer-"),
    // etcd compares a peer's address with the names in its certificate. Pod addresses change, so this certificate has no names.
    "peer-client-cert-file": file("client.crt"),
    "peer-client-key-file": file("client.key"),
    "quota-backend-bytes": quotaBytes,
    // The largest object takes a third more in Base64.
    "max-request-bytes": 4 * 1024 ** 2,
    "auto-compaction-retention": "1m",
    "snapshot-count": 200,
    "heartbeat-interval": 200,
    "election-timeout": 2_000,
    "log-level": "warn",
  };
  const variables = {
    // Limits the Raft log in memory. As a variable, it is ignored by versions that do not know it.
    ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: "100",
    // For `kubectl exec POD -- etcdctl`.
    ETCDCTL_ENDPOINTS: `https://$(POD_NAME):${clientPort}`,
    ETCDCTL_CACERT: file("ca.crt"),
    ETCDCTL_CERT: file("client.crt"),
    ETCDCTL_KEY: file("client.key"),
  };
  return [
    {
      name: "etcd",
      command: ["etcd", ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)],
      env: Object.entries(variables).map(([name, value]) => ({ name, value })),
      // A full store still serves reads and deletes.
      readinessProbe: {
        httpGet: { path: "/health?exclude=NOSPACE", port: healthPort },
        periodSeconds: 3,
        timeoutSeconds: 3,
      },
    },
  ];
}
