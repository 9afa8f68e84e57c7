import { isIP } from "node:net";
import { normalIp } from "@pi-controller/runtime";
import { MESH_HOST_NAME } from "@pi-controller/schema";

/** The names that a certificate is valid for. */
export interface CertificateNames {
  /** Lower case. */
  readonly dnsNames: readonly string[];
  /** IPv6 addresses are in RFC 5952 form. */
  readonly ipAddresses: readonly string[];
}

/** The limit in a `certificate-request` statement. */
export const MAX_DNS_NAMES = 16;
const MAX_IP_ADDRESSES = 32;

/**
 * Every node's CA may issue for the loopback names, because an attacker who controls a machine's loopback needs no
 * certificate to deceive its user. This also ensures a permitted subtree for both IPv4 and IPv6, which excludes all
 * other addresses of each family (RFC 5280 section 4.2.1.10).
 */
const loopbackNames: CertificateNames = {
  dnsNames: ["localhost"],
  ipAddresses: ["127.0.0.1", "::1"],
};

/**
 * The names for a node's certificate, excluding loopback: the names that all nodes share, and its own.
 *
 * @param node its name in the roster
 * @param dnsNames the machine's host names, best first
 * @param ipAddresses the machine's addresses, best first
 */
export function namesOfNode(node: string, { dnsNames, ipAddresses }: CertificateNames): CertificateNames {
  return normalNames({ dnsNames: [node, `${node}.local`, MESH_HOST_NAME, ...dnsNames], ipAddresses });
}

/** Normalizes, deduplicates and sorts names, drops loopback and wildcards, and truncates to the statement's limits. */
export function normalNames({ dnsNames, ipAddresses }: CertificateNames): CertificateNames {
  const isOther = (list: readonly string[]) => (name: string) => !list.includes(name);
  const dns = dnsNames.map((name) => name.toLowerCase().replace(/\.$/, "")).filter(isDnsName);
  const ips = ipAddresses
    .filter((address) => isIP(address) !== 0)
    .map(normalIp)
    .filter((address) => address !== "::" && address !== "0.0.0.0" && !address.startsWith("127."));
  return {
    dnsNames: [...new Set(dns.filter(isOther(loopbackNames.dnsNames)))].slice(0, MAX_DNS_NAMES).sort(),
    ipAddresses: [...new Set(ips.filter(isOther(loopbackNames.ipAddresses)))]
      .slice(0, MAX_IP_ADDRESSES)
      .sort(),
  };
}

export function withLoopback({ dnsNames, ipAddresses }: CertificateNames): CertificateNames {
  return {
    dnsNames: [...new Set([...dnsNames, ...loopbackNames.dnsNames])],
    ipAddresses: [...new Set([...ipAddresses, ...loopbackNames.ipAddresses])],
  };
}

export function permittedPart(wanted: CertificateNames, permitted: CertificateNames): CertificateNames {
  return {
    dnsNames: wanted.dnsNames.filter((name) => permitted.dnsNames.includes(name)),
    ipAddresses: wanted.ipAddresses.filter((address) => permitted.ipAddresses.includes(address)),
  };
}

export function isSameNames(one: CertificateNames, other: CertificateNames): boolean {
  return isSameSet(one.dnsNames, other.dnsNames) && isSameSet(one.ipAddresses, other.ipAddresses);
}

export function isEmpty({ dnsNames, ipAddresses }: CertificateNames): boolean {
  return dnsNames.length === 0 && ipAddresses.length === 0;
}

/** Host names as in RFC 1123 section 2.1, so no underscores or wildcards. */
export function isDnsName(name: string): boolean {
  return (
    name.length <= 253 &&
    name.split(".").every((label) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(label)) &&
    isIP(name) === 0
  );
}

function isSameSet(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((name) => other.includes(name));
}
