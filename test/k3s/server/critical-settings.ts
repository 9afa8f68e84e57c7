import type { Options } from "../cli/options.ts";

/** Settings that must match on all servers, by the names in K3s' error messages. */
export type CriticalSettings = Readonly<Record<string, string>>;

export function criticalSettings(options: Options): CriticalSettings {
  const list = (name: string, missing: string): string => options.list(name).toSorted().join(",") || missing;
  const serviceCidr = list("service-cidr", "10.43.0.0/16");
  return {
    "cluster-cidr": list("cluster-cidr", "10.42.0.0/16"),
    "service-cidr": serviceCidr,
    "cluster-dns": list("cluster-dns", serviceCidr.replace(/\.\d+\/\d+.*$/, ".10")),
    "cluster-domain": options.text("cluster-domain") ?? "cluster.local",
    disable: list("disable", ""),
    "disable-cloud-controller": String(options.isOn("disable-cloud-controller")),
    "disable-kube-proxy": String(options.isOn("disable-kube-proxy")),
    "disable-network-policy": String(options.isOn("disable-network-policy")),
    "egress-selector-mode": options.text("egress-selector-mode") ?? "agent",
    "flannel-backend": options.text("flannel-backend") ?? "vxlan",
    "secrets-encryption": String(options.isOn("secrets-encryption")),
    "embedded-registry": String(options.isOn("embedded-registry")),
  };
}

/** @returns the names of the settings that differ */
export function differingSettings(own: CriticalSettings, theirs: CriticalSettings): string[] {
  return Object.keys(own).filter((name) => theirs[name] !== undefined && own[name] !== theirs[name]);
}
