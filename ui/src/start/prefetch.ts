import { hadDeviceAccess } from "./device-access.ts";
import { EarlyRequests } from "./early-requests.ts";
import { pageFetch } from "./page-key.ts";
import { HOME, lastStartPage } from "./start-page.ts";

export const earlyRequests = new EarlyRequests({
  fetch: pageFetch,
  monotonic: () => performance.now(),
  now: () => Date.now(),
});

/**
 * Requests the session, and the devices if the page will show them.
 *
 * @param section the first segment of the page's path
 * @returns the body of the session's status; undefined if that request has failed
 */
export function prefetch(section: string): Promise<string | undefined> {
  const send = (path: string) => earlyRequests.send(new URL(path, document.baseURI).href, "application/json");
  const session = send("api/v2/session");
  const isHome = (section === "" ? lastStartPage() : `/${section}`) === HOME;
  if (!(isHome || section === "devices") || !hadDeviceAccess()) return session;
  void send("api/v2/devices?includeNodes=true");
  if (isHome) void send("api/v2/views");
  return session;
}
