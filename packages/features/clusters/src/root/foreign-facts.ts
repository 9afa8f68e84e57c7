// Describes a K3s that somebody else has installed. Only what is listed here leaves the root helper.
import { X509Certificate } from "node:crypto";
import { K3S_VOLUMES_FOLDER, type RootAccess } from "@pi-controller/hosts";
import { type ForeignK3s, isSwitchedOn, readForeignK3s } from "@pi-controller/hosts/foreign-k3s";
import { foreignK3sState, hasForeignK3s } from "@pi-controller/hosts/k3s";
import { parseInput } from "@pi-controller/schema";
import {
  type ForeignK3sFacts,
  flannelBackends,
  foreignK3sSchema,
  k3sComponents,
} from "../contract/k3s-schemas.ts";

const DEFAULT_PORT = 6_443;

export async function findForeignK3s(access: RootAccess): Promise<ForeignK3s | undefined> {
  return (await hasForeignK3s(access)) ? readForeignK3s(access) : undefined;
}

export async function inspectForeignK3s(access: RootAccess): Promise<ForeignK3sFacts | null> {
  const k3s = await findForeignK3s(access);
  if (k3s === undefined) return null;
  const { authority, dataFolder, role, settings, unit } = k3s;
  const backend = settings("flannel-backend").at(-1) ?? "vxlan";
  const volumes = settings("default-local-storage-path").at(-1) ?? `${dataFolder}/storage`;
  const facts: ForeignK3sFacts = {
    unit,
    role,
    authority,
    isRunning: (await foreignK3sState(access, k3s)).state === "running",
    kubeName: isSwitchedOn(settings, "disable-agent") ? null : await readKubeName(access, dataFolder),
    datastore: await datastoreOf(access, dataFolder, k3s),
    apiPort: portOf(k3s),
    tlsNames: listOf(k3s, "tls-san").slice(0, 60),
    podCidr: ipv4Range(listOf(k3s, "cluster-cidr"), "10.42.0.0/16"),
    serviceCidr: ipv4Range(listOf(k3s, "service-cidr"), "10.43.0.0/16"),
    ipv6Ranges: ["cluster-cidr", "service-cidr"].flatMap(
      (name) => listOf(k3s, name).find((range) => range.includes(":")) ?? [],
    ),
    flannelBackend: flannelBackends.find((known) => known === backend) ?? "none",
    disable: k3sComponents.filter((component) => listOf(k3s, "disable").includes(component)),
    specialSettings: specialSettings(k3s),
    hasDefaultVolumes: volumes === K3S_VOLUMES_FOLDER,
  };
  return parseInput(foreignK3sSchema, facts, "K3s configuration");
}

/** @param foreign undefined for our own K3s */
export async function datastoreOf(
  access: RootAccess,
  dataFolder: string,
  foreign: ForeignK3s | undefined,
): Promise<ForeignK3sFacts["datastore"]> {
  if (foreign !== undefined && isSwitchedOn(foreign.settings, "disable-etcd")) return "external";
  // The path by which K3s itself detects etcd. Many versions create `db/etcd` on SQLite servers as well.
  if (await access.exists(`${dataFolder}/server/db/etcd/member/wal`)) return "etcd";
  return foreign?.settings("datastore-endpoint").at(-1) ? "external" : "sqlite";
}

/**
 * `k3s etcd-snapshot` sees neither the flags nor the variables of the unit, but it does obey the default `config.yaml`. The root
 * helper can reach only loopback addresses, on which K3s listens whatever its `bind-address`.
 */
export function snapshotFlags(k3s: ForeignK3s): readonly string[] {
  const port = portOf(k3s);
  return [
    `--data-dir=${k3s.dataFolder}`,
    "--etcd-snapshot-compress=false",
    "--etcd-s3=false",
    // Older versions of K3s lack this flag.
    ...(port === DEFAULT_PORT ? [] : [`--etcd-server=https://127.0.0.1:${port}`]),
  ];
}

/** The kubelet's certificate has the name that counts, whether that came from the host, `--node-name` or `--with-node-id`. */
async function readKubeName(access: RootAccess, dataFolder: string): Promise<string | null> {
  const certificate = await access.read(`${dataFolder}/agent/client-kubelet.crt`);
  if (!certificate) return null;
  return /^CN=system:node:(.+)$/m.exec(new X509Certificate(certificate).subject)?.[1] ?? null;
}

function specialSettings(k3s: ForeignK3s): string[] {
  const { settings } = k3s;
  const differences = {
    "secrets-encryption": isSwitchedOn(settings, "secrets-encryption"),
    "cluster-domain": (settings("cluster-domain").at(-1) ?? "cluster.local") !== "cluster.local",
    "cluster-dns": settings("cluster-dns").length > 0,
    "cluster-cidr": listOf(k3s, "cluster-cidr").some((range) => range.includes(":")),
    "disable-kube-proxy": isSwitchedOn(settings, "disable-kube-proxy"),
    "kube-apiserver-arg": settings("kube-apiserver-arg").some((arg) => arg.includes("encryption-provider")),
  };
  return Object.entries(differences).flatMap(([name, differs]) => (differs ? name : []));
}

function portOf({ settings }: ForeignK3s): number {
  return Number(settings("https-listen-port").at(-1) ?? DEFAULT_PORT);
}

/** A list can be given by repeating its flag, or with commas. */
function listOf({ settings }: ForeignK3s, name: string): string[] {
  return settings(name).flatMap((value) => value.split(",").map((item) => item.trim()));
}

/** @returns null if the cluster has only IPv6 */
function ipv4Range(ranges: readonly string[], fallback: string): string | null {
  return ranges.length === 0 ? fallback : (ranges.find((range) => !range.includes(":")) ?? null);
}
