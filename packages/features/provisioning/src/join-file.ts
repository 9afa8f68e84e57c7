import { isIP, isIPv4 } from "node:net";
import type { Clock } from "@pi-controller/runtime";
import { dnsLabelSchema, type JoinTokenRequest, type NodeView } from "@pi-controller/schema";
import { fillScript, readPackagedScript } from "./install-script.ts";
import type { ProvisioningPorts } from "./ports.ts";

/** Installed by the Debian package. */
const TEMPLATE = "/usr/lib/pi-controller/join-file.sh";
/**
 * cloud-init runs a boot hook at every boot, and merges nothing of it with Imager's `user-data`. A `runcmd` there would replace ours,
 * and a plain script would run only once, in a last stage that waits for apt and for the dialog that asks for a user.
 */
const BOOT_HOOK = "#cloud-boothook\n";
/** Each one that is off costs the new Pi some seconds of every round. */
const MAX_NODES = 16;

type ListedNode = Pick<NodeView, "apiUrls" | "name" | "self"> & {
  readonly membership: Pick<NodeView["membership"], "state">;
};

export interface JoinFileParts extends Pick<ProvisioningPorts, "page"> {
  readonly clock: Pick<Clock, "now">;
  readonly nodes: readonly ListedNode[];
  readonly rootCertificate: string;
  readonly createToken: (request: JoinTokenRequest) => Promise<{ readonly token: string }>;
}

/**
 * Creates a join token, and the `vendor-data` file with which stock Raspberry Pi OS installs the peer and joins.
 *
 * @throws MeshError FAILED_PRECONDITION if no other machine can install from this node; as `createToken`
 */
export async function makeJoinFile(
  { clock, createToken, nodes, page, rootCertificate }: JoinFileParts,
  request: JoinTokenRequest,
  templateFile: string = TEMPLATE,
): Promise<string> {
  // These come first, so that a failure leaves no token behind.
  const origins = new Set([page().url, ...originsOf(nodes)]);
  const template = await readPackagedScript(templateFile);
  const { token } = await createToken({ ...request, label: request.label ?? "join file" });
  const values = {
    token,
    origins: [...origins].join(" "),
    root_certificate: rootCertificate.trim(),
    made: String(Math.floor(clock.now() / 1_000)),
  };
  return BOOT_HOOK + fillScript(template, values);
}

/** Addresses, and then names for when those have changed. Not `pi-controller.local`, for which a revoked node has a certificate too. */
function originsOf(nodes: readonly ListedNode[]): string[] {
  const rank = ({ membership, self }: ListedNode) => (self ? 0 : membership.state === "alive" ? 1 : 2);
  const chosen = nodes
    .map((node) => ({ ...node, urls: reachableUrls(node) }))
    .filter(({ urls }) => urls.length > 0)
    .sort((one, other) => rank(one) - rank(other))
    .slice(0, MAX_NODES);
  const byName = chosen
    .filter(({ name }) => dnsLabelSchema.safeParse(name).success)
    .map(({ name, urls }) => `https://${name}.local:${portOf(urls[0])}`);
  return [
    ...chosen.flatMap(({ urls }) => urls.map((url) => `https://${url.hostname}:${portOf(url)}`)),
    ...byName,
  ];
}

/** Any member can announce any text, and root runs the file, so only IP addresses count. IPv6 is for nodes without IPv4. */
function reachableUrls({ apiUrls }: ListedNode): URL[] {
  const urls = apiUrls
    .flatMap((text) => URL.parse(text) ?? [])
    .filter(
      ({ hostname, protocol }) => protocol === "https:" && isIP(hostname.replace(/^\[|\]$/g, "")) !== 0,
    );
  const withIpv4 = urls.filter(({ hostname }) => isIPv4(hostname));
  return withIpv4.length > 0 ? withIpv4 : urls;
}

function portOf(url: URL | undefined): string {
  return url?.port || "443";
}
