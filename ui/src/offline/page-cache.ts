// The page's side of the service worker.
import { ownUrl } from "../route/location.ts";
import { installWorker, isOutdated, isTouched } from "./state.ts";
import { cachePrefix, compare, fetchPage, retire } from "./worker/decisions.ts";

const scope = `${ownUrl}/`;

async function ownRegistration(): Promise<ServiceWorkerRegistration | undefined> {
  const found = await navigator.serviceWorker.getRegistration(scope);
  // Behind a proxy, another program may have a worker for a shorter path.
  return found?.scope === scope ? found : undefined;
}

/** The scripts that this page names, which identify its build. */
export function linkedScripts(): string[] {
  return [...document.scripts].flatMap(({ src }) =>
    src.startsWith(`${scope}assets/`) ? [src.slice(scope.length)] : [],
  );
}

/** Removes the worker and all its files. */
export async function removeWorker(): Promise<void> {
  await (await ownRegistration())?.unregister();
  const own = (await caches.keys()).filter((name) => name.startsWith(cachePrefix(scope)));
  await Promise.all(own.map((name) => caches.delete(name)));
}

/**
 * Reloads if the node now serves another page than this one. Once the user has done something, that is left to them.
 *
 * @param onOutdated called first
 */
export async function checkForUpdate(onOutdated: () => void): Promise<void> {
  if (navigator.serviceWorker.controller?.scriptURL !== `${scope}sw.js` || isOutdated.peek()) return;
  if ((await compare(await fetchPage(scope), linkedScripts())) !== "other") return;
  onOutdated();
  const registration = await ownRegistration();
  if (registration !== undefined) await retire(registration, linkedScripts());
  if (!isTouched.peek()) return window.location.reload();
  isOutdated.value = true;
  // So that the next visit opens from the cache again.
  await installWorker();
}
