export interface Flag {
  readonly name: string;
  readonly kind: "text" | "list" | "switch";
  readonly short?: string;
  readonly env?: string;
}

const text = (name: string, options: Partial<Flag> = {}): Flag => ({ name, kind: "text", ...options });
const list = (name: string, options: Partial<Flag> = {}): Flag => ({ name, kind: "list", ...options });
const toggle = (name: string, options: Partial<Flag> = {}): Flag => ({ name, kind: "switch", ...options });

const common: readonly Flag[] = [
  text("config", { short: "c", env: "K3S_CONFIG_FILE" }),
  toggle("debug", { env: "K3S_DEBUG" }),
  text("v"),
  text("vmodule"),
  text("log", { short: "l" }),
  toggle("alsologtostderr"),
  text("data-dir", { short: "d", env: "K3S_DATA_DIR" }),
];

const node: readonly Flag[] = [
  text("token", { short: "t", env: "K3S_TOKEN" }),
  text("token-file", { env: "K3S_TOKEN_FILE" }),
  text("server", { short: "s", env: "K3S_URL" }),
  text("node-name", { env: "K3S_NODE_NAME" }),
  list("node-ip", { short: "i" }),
  list("node-label"),
  list("node-taint"),
  list("kubelet-arg"),
  toggle("with-node-id"),
  text("flannel-iface"),
  toggle("prefer-bundled-bin"),
  ...[
    "node-external-ip",
    "node-internal-dns",
    "node-external-dns",
    "kube-proxy-arg",
    "airgap-extra-registry",
  ].map((name) => list(name)),
  ...[
    "docker",
    "selinux",
    "rootless",
    "protect-kernel-defaults",
    "disable-default-registry-endpoint",
    "nonroot-devices",
  ].map((name) => toggle(name)),
  ...[
    "container-runtime-endpoint",
    "default-runtime",
    "image-service-endpoint",
    "pause-image",
    "snapshotter",
  ].map((name) => text(name)),
  ...["private-registry", "resolv-conf", "flannel-conf", "flannel-cni-conf", "vpn-auth", "vpn-auth-file"].map(
    (name) => text(name),
  ),
  ...["image-credential-provider-bin-dir", "image-credential-provider-config", "lb-server-port"].map((name) =>
    text(name),
  ),
  toggle("enable-pprof"),
  toggle("disable-selinux"),
  text("bind-address"),
];

const S3 = [
  "endpoint",
  "endpoint-ca",
  "access-key",
  "secret-key",
  "session-token",
  "bucket",
  "bucket-lookup-type",
  "region",
  "folder",
  "proxy",
  "config-secret",
  "timeout",
  "retention",
];

export const agentFlags: readonly Flag[] = [...common, ...node];

export const serverFlags: readonly Flag[] = [
  ...common,
  ...node,
  list("tls-san"),
  list("cluster-cidr"),
  list("service-cidr"),
  list("cluster-dns"),
  text("cluster-domain"),
  text("flannel-backend"),
  list("disable"),
  toggle("cluster-init", { env: "K3S_CLUSTER_INIT" }),
  toggle("cluster-reset", { env: "K3S_CLUSTER_RESET" }),
  text("cluster-reset-restore-path"),
  text("agent-token", { env: "K3S_AGENT_TOKEN" }),
  text("agent-token-file", { env: "K3S_AGENT_TOKEN_FILE" }),
  text("write-kubeconfig", { short: "o", env: "K3S_KUBECONFIG_OUTPUT" }),
  text("write-kubeconfig-mode", { env: "K3S_KUBECONFIG_MODE" }),
  text("write-kubeconfig-group", { env: "K3S_KUBECONFIG_GROUP" }),
  toggle("secrets-encryption"),
  toggle("embedded-registry"),
  list("kube-apiserver-arg"),
  list("kube-controller-manager-arg"),
  list("kube-scheduler-arg"),
  list("kube-cloud-controller-manager-arg"),
  // Old names that still work.
  list("kube-controller-arg"),
  list("kube-cloud-controller-arg"),
  list("etcd-arg"),
  list("helm-controller-arg"),
  text("datastore-endpoint", { env: "K3S_DATASTORE_ENDPOINT" }),
  ...[
    "datastore-cafile",
    "datastore-certfile",
    "datastore-keyfile",
    "https-listen-port",
    "advertise-address",
    "advertise-port",
  ].map((name) => text(name)),
  ...[
    "service-node-port-range",
    "egress-selector-mode",
    "servicelb-namespace",
    "helm-job-image",
    "default-local-storage-path",
  ].map((name) => text(name)),
  ...["system-default-registry", "secrets-encryption-provider"].map((name) => text(name)),
  ...[
    "etcd-snapshot-schedule-cron",
    "etcd-snapshot-retention",
    "etcd-snapshot-dir",
    "etcd-snapshot-name",
    "etcd-snapshot-reconcile-interval",
  ].map((name) => text(name)),
  ...[
    "etcd-snapshot-compress",
    "etcd-disable-snapshots",
    "etcd-expose-metrics",
    "etcd-s3",
    "etcd-s3-insecure",
    "etcd-s3-skip-ssl-verify",
  ].map((name) => toggle(name)),
  ...S3.map((name) => text(`etcd-s3-${name}`)),
  ...[
    "disable-agent",
    "disable-apiserver",
    "disable-etcd",
    "disable-scheduler",
    "disable-controller-manager",
  ].map((name) => toggle(name)),
  ...[
    "disable-cloud-controller",
    "disable-network-policy",
    "disable-helm-controller",
    "disable-kube-proxy",
  ].map((name) => toggle(name)),
  ...["flannel-ipv6-masq", "flannel-external-ip", "tls-san-security", "supervisor-metrics", "kine-tls"].map(
    (name) => toggle(name),
  ),
];

/** Flags removed in earlier releases, with their replacements. Using one makes the start fail. */
export const retiredFlags: Readonly<Record<string, string>> = {
  "no-deploy": "--disable",
  "no-flannel": "--flannel-backend=none",
  "cluster-secret": "--token",
};
