import { homeLabelOf, MESH_HOST_NAME, type NodeId } from "@pi-controller/schema";
import { type CertificateNames, isDnsName, MAX_DNS_NAMES, normalNames } from "./certificate-names.ts";

/** One who asks for names, or has them. */
export interface Claim {
  readonly node: NodeId;
  /** In the roster. */
  readonly name: string | undefined;
  /** The names in the node's newest request. */
  readonly requested: CertificateNames;
  /** The names in the node's current certificate. */
  readonly certified: CertificateNames;
}

export interface ReviewPolicy {
  /** Domains that nodes may have names in besides their own, as `example.com`. */
  readonly domains: readonly string[];
  /** Whether a node may have such an address, whichever node it is. */
  readonly allowsAddress: (address: string) => boolean;
  /** Addresses at which all nodes answer in turn, as somebody has chosen who may. */
  readonly shared?: readonly string[];
}

export interface Review {
  readonly granted: CertificateNames;
  readonly refused: readonly { readonly name: string; readonly reason: string }[];
}

/** Networks of addresses that are nobody's in the Internet: RFC 1918, 6598, 3927; 4193, 4291. */
export const privateNetworks: readonly string[] = [
  "10.0.0.0/8",
  "172.16.0.0/12",
  "192.168.0.0/16",
  "100.64.0.0/10",
  "169.254.0.0/16",
  "fc00::/7",
  "fe80::/10",
];

/**
 * Pure: which of the names that a node asks for it gets. Its own name in the roster unless that may be a top-level
 * domain, that name in `local`, and what is below them; the name that all nodes answer for; names of machines in home domains, as the network calls a
 * machine by its host name, whatever people call the node; private addresses; what the policy allows besides. What two
 * ask for anew gets neither.
 *
 * A DNS name that was certified to a member stays with it, asked for or not, until it is a member no more: any member
 * can give it another name in the roster, and would have the old one for itself. Addresses do move on: one is free as
 * soon as its holder's newest request does not ask for it.
 */
export function reviewRequest(claim: Claim, others: readonly Claim[], policy: ReviewPolicy): Review {
  const asked = normalNames(claim.requested);
  const refused: { name: string; reason: string }[] = [];
  const judge = (name: string, reason: string | undefined) => {
    if (reason !== undefined) refused.push({ name, reason });
    return reason === undefined;
  };
  const granted = {
    dnsNames: asked.dnsNames.filter((name) =>
      judge(name, reasonAgainstDns(name, claim, policy) ?? reasonOfOthers(name, claim, { others, policy })),
    ),
    ipAddresses: asked.ipAddresses.filter((address) =>
      judge(address, reasonAgainstIp(address, policy) ?? reasonOfOthers(address, claim, { others, policy })),
    ),
  };
  const kept = claim.certified.dnsNames.filter((name) => !granted.dnsNames.includes(name));
  // Of too many, those that are asked for.
  const dnsNames = [...granted.dnsNames, ...kept].slice(0, MAX_DNS_NAMES);
  return { granted: { ...granted, dnsNames }, refused };
}

function reasonAgainstDns(name: string, claim: Claim, policy: ReviewPolicy): string | undefined {
  if (!isDnsName(name)) return "it is no host name";
  if (homeLabelOf(name) !== undefined) return undefined;
  const own = claim.name === undefined ? [] : ownDomains(claim.name);
  if (name === claim.name && !own.includes(name))
    return "it may be a top-level domain: the one in local is certified";
  if ([...own, ...policy.domains].some((domain) => name === domain || name.endsWith(`.${domain}`))) {
    return undefined;
  }
  return "it is neither the node's own name nor in a domain that is allowed";
}

/**
 * A name constraint also permits all subdomains, so a node named `com` could impersonate any website. A top-level
 * domain has only letters, or begins with `xn--` (RFC 1123 section 2.1, RFC 5890), so other names with a digit or
 * hyphen are safe.
 */
function ownDomains(name: string): readonly string[] {
  const mayBeTopLevel = /^[a-z]+$/.test(name) || name.startsWith("xn--");
  return mayBeTopLevel ? [`${name}.local`] : [name, `${name}.local`];
}

function reasonAgainstIp(address: string, { allowsAddress, shared }: ReviewPolicy): string | undefined {
  return allowsAddress(address) || shared?.includes(address)
    ? undefined
    : "it is no private address, nor in a network that is allowed";
}

function reasonOfOthers(
  name: string,
  claim: Claim,
  { others, policy }: { readonly others: readonly Claim[]; readonly policy: ReviewPolicy },
): string | undefined {
  // All answer for it in turn.
  if (name === MESH_HOST_NAME || policy.shared?.includes(name)) return undefined;
  // Whatever others call themselves since: who has it keeps it.
  if (includes(claim.certified, name)) return undefined;
  const rivals = others.filter(({ node }) => node !== claim.node);
  const keeper = rivals.find(({ certified }) => certified.dnsNames.includes(name));
  if (keeper !== undefined) return `it is certified to ${keeper.node}`;
  const applicants = rivals.filter(({ requested }) => includes(requested, name));
  const holder = applicants.find(({ certified }) => includes(certified, name));
  if (holder !== undefined) return `it is certified to ${holder.node}`;
  const owner = rivals.find((rival) => isNameOf(rival, name));
  if (owner !== undefined) return `it is the name of ${owner.node}`;
  return applicants[0] === undefined ? undefined : `${applicants[0].node} asks for it, too`;
}

function isNameOf({ name: own }: Claim, name: string): boolean {
  return own !== undefined && (name === own || homeLabelOf(name) === own);
}

function includes({ dnsNames, ipAddresses }: CertificateNames, name: string): boolean {
  return dnsNames.includes(name) || ipAddresses.includes(name);
}
