import type { PageAddress } from "@pi-controller/alerts";
import type { OwnCertificateView } from "@pi-controller/schema";
import type { Config } from "../config/config.ts";

export interface PageAddressSources {
  readonly config: Pick<Config, "hostName" | "publicUrl" | "trustedProxy">;
  readonly expectedApiUrls: () => readonly string[];
  readonly ownCertificates: () => readonly {
    readonly state: OwnCertificateView["state"];
    readonly served: { readonly names: readonly string[] } | null;
  }[];
}

/** The address at which a phone most likely reaches this node. Its `.local` name would fail on some phones, and through a VPN. */
export function pageAddressOf({
  config,
  expectedApiUrls,
  ownCertificates,
}: PageAddressSources): PageAddress | undefined {
  const { hostName, publicUrl, trustedProxy } = config;
  if (publicUrl !== "") return { url: publicUrl.replace(/\/+$/, ""), isConfigured: true };
  if (trustedProxy.length > 0 && hostName.length > 0)
    return { url: `https://${hostName[0]}`, isConfigured: true };
  const [best] = expectedApiUrls().toSorted((one, other) => rankOf(one) - rankOf(other));
  if (best === undefined) return undefined;
  const certified = ownCertificates().flatMap(({ served, state }) =>
    state === "valid" || state === "expiring" ? (served?.names ?? []) : [],
  );
  const name = [...certified, ...hostName].find((each) => each.includes(".") && !each.startsWith("*"));
  const url = new URL(best);
  // Only a node that listens on loopback alone has a plain HTTP address.
  if (name === undefined || url.protocol === "http:") return { url: url.origin, isConfigured: false };
  url.hostname = name;
  return { url: url.origin, isConfigured: true };
}

/** IPv4 comes before IPv6, which chat apps do not turn into links. Link-local addresses come last. */
function rankOf(url: string): number {
  if (/\/\/(169\.254\.|\[fe80:)/.test(url)) return 2;
  return url.includes("[") ? 1 : 0;
}
