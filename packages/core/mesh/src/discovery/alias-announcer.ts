import { isLinkLocal } from "./interfaces.ts";
import type { MdnsTopic } from "./mdns-topic.ts";

/** Nobody browses it; an announcement needs a service. */
const ALIAS_TYPE = "pic-alias";
const HTTPS_PORT = 443;

/**
 * The topic that makes a further host name resolve to this machine, on each network with its addresses there.
 *
 * @param host such as `wiki.local`, in lower case
 * @param sharedAddresses virtual addresses, which are left out because they can move to another machine
 */
export function aliasTopic(host: string, sharedAddresses: () => readonly string[]): MdnsTopic {
  return {
    announced(local) {
      const shared = sharedAddresses();
      // Browsers cannot connect to a link-local IPv6 address.
      const addresses = local.addresses.filter(
        (address) => !isLinkLocal(address) && !shared.includes(address),
      );
      if (local.loopback || addresses.length === 0) return undefined;
      const instance = host.slice(0, host.indexOf("."));
      return { type: ALIAS_TYPE, instance, port: HTTPS_PORT, texts: {}, host: { name: host, addresses } };
    },
  };
}
