import { apiUrlsNear } from "@pi-controller/schema";

const IP_ADDRESS = /^(\d{1,3}(\.\d{1,3}){3}|\[[0-9a-f:]+\])$/;
const LOCAL_NAME = /^[a-z0-9.-]+\.local$/;
const LOOPBACK = /^(localhost|127(\.\d{1,3}){3}|\[::1\])$/;

/**
 * The HTTPS origin at which a program verifies the serving node with the mesh's root certificate. That is the page's
 * own, unless the page came through a proxy, or under a name that may have another certificate.
 *
 * @param page the UI's base URL
 * @param apiUrls of the serving node
 */
export function programOrigin(page: URL, apiUrls: readonly string[]): string {
  const own = apiUrlsNear(page.hostname, { apiUrls })
    .filter((text) => URL.canParse(text))
    .map((text) => overTls(new URL(text)))
    .find(({ hostname }) => IP_ADDRESS.test(hostname));
  const opened = overTls(page);
  const isCovered = IP_ADDRESS.test(page.hostname) || LOCAL_NAME.test(page.hostname);
  // A tunnel, such as a dev container's, may change the port.
  const isDirect = LOOPBACK.test(page.hostname) || (isCovered && opened.port === own?.port);
  return (own === undefined || (isDirect && page.pathname === "/") ? opened : own).origin;
}

/** A node serves HTTP and HTTPS on the same port. */
function overTls({ hostname, port, protocol }: URL): URL {
  return new URL(`https://${hostname}:${port || (protocol === "http:" ? 80 : 443)}`);
}
