// The keys of K3s' `config.yaml`, from `pkg/cli/cmds` of its source, and which of them a template may set. Keys that are not
// listed here are passed on with a warning, since K3s keeps gaining new ones.

export interface K3sFlag {
  readonly kind: "switch" | "text" | "number" | "list" | "arguments";
  /** An agent skips such a key with a warning in its log. */
  readonly isForServers: boolean;
}

function flags(isForServers: boolean, kinds: Readonly<Record<K3sFlag["kind"], string>>): [string, K3sFlag][] {
  return Object.entries(kinds).flatMap(([kind, names]) =>
    words(names).map((name): [string, K3sFlag] => [name, { kind: kind as K3sFlag["kind"], isForServers }]),
  );
}

export const allowedFlags: ReadonlyMap<string, K3sFlag> = new Map([
  ...flags(false, {
    switch: `debug selinux protect-kernel-defaults prefer-bundled-bin enable-pprof nonroot-devices
      disable-default-registry-endpoint`,
    text: `vmodule default-runtime pause-image snapshotter resolv-conf flannel-iface flannel-conf flannel-cni-conf
      image-credential-provider-bin-dir image-credential-provider-config`,
    number: "v",
    list: "node-label node-taint airgap-extra-registry",
    arguments: "kubelet-arg kube-proxy-arg",
  }),
  ...flags(true, {
    switch: `secrets-encryption embedded-registry supervisor-metrics tls-san-security flannel-ipv6-masq flannel-external-ip
      disable-cloud-controller disable-helm-controller disable-kube-proxy disable-network-policy
      etcd-disable-snapshots etcd-expose-metrics`,
    text: `flannel-backend cluster-domain egress-selector-mode service-node-port-range servicelb-namespace helm-job-image
      system-default-registry secrets-encryption-provider write-kubeconfig-mode write-kubeconfig-group
      etcd-snapshot-schedule-cron etcd-snapshot-dir etcd-snapshot-name etcd-snapshot-reconcile-interval`,
    number: "etcd-snapshot-retention",
    list: "disable tls-san cluster-dns",
    arguments: `kube-apiserver-arg kube-controller-manager-arg kube-scheduler-arg kube-cloud-controller-manager-arg
      etcd-arg helm-controller-arg`,
  }),
]);

/** Other names that K3s accepts. */
export const flagAliases: ReadonlyMap<string, string> = new Map([
  ["c", "config"],
  ["d", "data-dir"],
  ["i", "node-ip"],
  ["l", "log"],
  ["o", "write-kubeconfig"],
  ["s", "server"],
  ["t", "token"],
  ["kube-controller-arg", "kube-controller-manager-arg"],
  ["kube-cloud-controller-arg", "kube-cloud-controller-manager-arg"],
]);

const JOINING = "Pi-Controller decides how nodes join, and keeps the tokens";
const DATASTORE = "Pi-Controller chooses the datastore, and backs it up";
const IDENTITY = "Pi-Controller gives each node its own name and address";
const FILES = "Pi-Controller needs K3s' files in their usual places";
const PORTS = "nodes and Pi-Controller reach K3s at its usual addresses and ports";
const CREDENTIALS = "nodes and Pi-Controller log in with the credentials that K3s creates";
const RUNTIME = "Pi-Controller loads images into K3s' own containerd";
const RANGES =
  "choose the ranges when you create a cluster, with --network.pod-cidr and --network.service-cidr";

/** Reasons by flag. A name that ends in `*` stands for all that start like it. */
type Refusals = ReadonlyMap<string, string>;

function refusals(...groups: readonly (readonly [names: string, reason: string])[]): Refusals {
  return new Map(groups.flatMap(([names, reason]) => words(names).map((name) => [name, reason] as const)));
}

export const refusedFlags = refusals(
  ["token token-file agent-token agent-token-file server cluster-secret", JOINING],
  ["cluster-init cluster-reset cluster-reset-restore-path datastore-* kine-tls", DATASTORE],
  [
    "etcd-s3* etcd-snapshot-compress",
    "Pi-Controller could no longer back up and restore the cluster. To keep backups in S3, add a backup target",
  ],
  ["node-name with-node-id node-ip node-external-ip node-internal-dns node-external-dns vpn-auth*", IDENTITY],
  ["config data-dir write-kubeconfig default-local-storage-path rootless", FILES],
  ["log alsologtostderr", "Pi-Controller reads K3s' log from the journal"],
  ["bind-address https-listen-port advertise-address advertise-port lb-server-port", PORTS],
  ["supervisor-port apiserver-port apiserver-bind-address disable-apiserver-lb", PORTS],
  ["docker container-runtime-endpoint image-service-endpoint", RUNTIME],
  ["cluster-cidr service-cidr", RANGES],
  [
    "disable-agent disable-apiserver disable-etcd disable-scheduler disable-controller-manager",
    "every server must run the whole control plane, and be a node",
  ],
  ["private-registry", "put that file's contents under registries"],
  ["no-deploy", "K3s has replaced it with disable"],
  ["no-flannel", "K3s has replaced it with flannel-backend: none"],
);

/** The flags of Kubernetes' own programs that would do the same as a refused key. */
export const refusedArguments: Readonly<Record<string, Refusals>> = {
  "kubelet-arg": refusals(
    ["hostname-override node-ip register-node", IDENTITY],
    ["kubeconfig bootstrap-kubeconfig client-ca-file tls-cert-file tls-private-key-file", CREDENTIALS],
    ["root-dir cert-dir", FILES],
    ["address port", PORTS],
    ["container-runtime-endpoint image-service-endpoint containerd", RUNTIME],
    ["node-labels", "it would replace the labels of Pi-Controller. Use node-label"],
    ["register-with-taints", "use node-taint"],
    ["cluster-dns cluster-domain", "all nodes must agree on it. Set it directly under server"],
  ),
  "kube-proxy-arg": refusals(
    ["hostname-override", IDENTITY],
    ["kubeconfig master", CREDENTIALS],
    ["cluster-cidr", RANGES],
  ),
  "kube-apiserver-arg": refusals(
    ["etcd-servers* etcd-prefix etcd-cafile etcd-certfile etcd-keyfile storage-backend", DATASTORE],
    ["encryption-provider-config", "backups would lack its keys. Use secrets-encryption"],
    ["bind-address secure-port advertise-address", PORTS],
    ["cert-dir", FILES],
    [
      "client-ca-file tls-cert-file tls-private-key-file kubelet-client-* kubelet-certificate-authority",
      CREDENTIALS,
    ],
    ["service-account-key-file service-account-signing-key-file authorization-mode", CREDENTIALS],
    ["enable-bootstrap-token-auth", JOINING],
    ["service-cluster-ip-range", RANGES],
    ["service-node-port-range", "set it directly under server"],
  ),
  "kube-controller-manager-arg": refusals(
    ["kubeconfig master root-ca-file service-account-private-key-file", CREDENTIALS],
    ["cluster-cidr service-cluster-ip-range", RANGES],
  ),
  "kube-scheduler-arg": refusals(["kubeconfig master", CREDENTIALS]),
  "kube-cloud-controller-manager-arg": refusals(["kubeconfig master", CREDENTIALS], ["cluster-cidr", RANGES]),
  "etcd-arg": refusals([
    "name data-dir wal-dir initial-* force-new-cluster listen-client-urls listen-peer-urls advertise-client-urls",
    DATASTORE,
  ]),
};

/** @returns why a flag is refused; undefined if it is not */
export function reasonAgainst(name: string, refused: Refusals | undefined): string | undefined {
  for (const [pattern, reason] of refused ?? []) {
    if (pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern) return reason;
  }
  return undefined;
}

function words(text: string): string[] {
  return text.trim().split(/\s+/);
}
