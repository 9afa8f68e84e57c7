import { apiUrlsNear, type EntryNode } from "@pi-controller/schema";

const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;
const ADDRESS = /^(\d+(\.\d+){3}|\[.+\])$/;
/** The ranges that a mesh certifies, and that no public authority may. */
const PRIVATE =
  /^((10|172\.(1[6-9]|2\d|3[01])|192\.168|169\.254|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\.|\[f[cd]\w\w:)/;

function hostOf(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname : "";
}

export function isLoopbackUrl(url: string): boolean {
  return LOOPBACK.test(hostOf(url));
}

/** Whether the host is an IP address. */
export function isAddressUrl(url: string): boolean {
  return ADDRESS.test(hostOf(url));
}

/**
 * Picks one URL for each node. Nodes announce their own, so a hostile one must not get the token sent to a website, or without TLS.
 *
 * @param givenUrl the user's choice, which shows on which network the client is
 * @param isRootPinned whether only the mesh's root verifies addresses, which makes public ones safe too
 */
export function safeNodeUrls(
  givenUrl: string,
  nodes: readonly Pick<EntryNode, "apiUrls" | "remote">[],
  isRootPinned: boolean,
): string[] {
  const isVerifiable = (url: string) =>
    url.startsWith("https:") && isAddressUrl(url) && (isRootPinned || PRIVATE.test(hostOf(url)));
  const isSafe = (url: string) => (isLoopbackUrl(url) ? isLoopbackUrl(givenUrl) : isVerifiable(url));
  // Nodes on loopback announce plain HTTP, but serve TLS on that port too.
  return nodes
    .flatMap((node) => apiUrlsNear(hostOf(givenUrl), node).find(isSafe) ?? [])
    .map((url) => (givenUrl.startsWith("https:") ? url.replace(/^http:/, "https:") : url));
}
