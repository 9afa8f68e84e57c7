// What the service worker answers, and when its cache is out of date. The page uses these too.

/** The files of one build of the UI, by their paths below its base URL. */
export interface Build {
  readonly id: string;
  /** All files whose names change with their content. */
  readonly assets: readonly string[];
  /** Those that `index.html` names. */
  readonly linked: readonly string[];
}

export const ICON = "icon.svg";

/**
 * The pages that open from the cache. All other addresses are left to the network, because they may belong to the API, the
 * manual, or a proxy. So is any address with another query, which may be the end of a login at a proxy.
 */
const CACHED_PAGES = /^(devices|overview|tablet|(home)?(\?view=[a-z\d-]*)?)$/;

/**
 * Decides whether the worker answers a request.
 *
 * @param scope the UI's base URL
 * @returns null if it does not
 */
export function kindOf(
  { method, mode, url }: Pick<Request, "method" | "mode" | "url">,
  scope: string,
): "page" | "file" | null {
  if (method !== "GET" || !url.startsWith(scope)) return null;
  const [path = ""] = url.slice(scope.length).split("#");
  if (mode === "navigate") return CACHED_PAGES.test(path) ? "page" : null;
  return path === ICON || /^assets\/[^/?]+$/.test(path) ? "file" : null;
}

/** One proxy may serve several meshes, each under its own path. */
export function cachePrefix(scope: string): string {
  return `pi-controller ${scope} `;
}

/**
 * The caches that a new worker deletes. That of the previous build stays, because open pages still load their code from it.
 *
 * @param names of all caches, oldest first
 */
export function obsoleteCaches(names: readonly string[], scope: string, buildId: string): string[] {
  const prefix = cachePrefix(scope);
  return names.filter((name) => name.startsWith(prefix) && name !== prefix + buildId).slice(0, -1);
}

/** Requests the page from the node, without following a proxy to its login. @returns undefined if that fails */
export function fetchPage(scope: string): Promise<Response | undefined> {
  return fetch(scope, { cache: "no-cache", redirect: "manual" }).catch(() => undefined);
}

/**
 * Compares the page that the node serves now with a cached one. `other` also covers a proxy that wants a login, which the
 * cached page would hide.
 *
 * @param response from `fetchPage`; its body is consumed
 * @param linked the files that the cached page names
 */
export async function compare(
  response: Response | undefined,
  linked: readonly string[],
): Promise<"same" | "other" | "unknown"> {
  if (response === undefined || response.status >= 500 || response.status === 429) return "unknown";
  if (response.status !== 200) return "other";
  const html = await response.text().catch(() => undefined);
  if (html === undefined) return "unknown";
  return linked.every((name) => html.includes(name)) ? "same" : "other";
}

/**
 * Makes the next visit go to the network. Pages that are open keep their worker, and with it their files.
 *
 * @param linked the files that the outdated page names. The worker of a newer build may have stored its own page already
 */
export async function retire(
  registration: Pick<ServiceWorkerRegistration, "scope" | "unregister">,
  linked: readonly string[],
): Promise<void> {
  const { scope } = registration;
  for (const name of await caches.keys()) {
    if (!name.startsWith(cachePrefix(scope))) continue;
    const cache = await caches.open(name);
    const page = await cache.match(scope, { ignoreVary: true });
    if ((await compare(page, linked)) !== "other") await cache.delete(scope, { ignoreVary: true });
  }
  await registration.unregister();
}
