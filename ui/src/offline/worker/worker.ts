// The service worker. It caches the UI's own files, and never a response of the API.
import {
  type Build,
  cachePrefix,
  compare,
  fetchPage,
  ICON,
  kindOf,
  obsoleteCaches,
  retire,
} from "./decisions.ts";

// TypeScript cannot check the types of pages and of workers in one project, so these declare the few that are used.
interface WorkerEvent {
  waitUntil(work: Promise<unknown>): void;
}
interface WorkerEvents {
  install: WorkerEvent & { addRoutes?(rule: object): Promise<void> };
  activate: WorkerEvent;
  message: WorkerEvent;
  fetch: WorkerEvent & { readonly request: Request; respondWith(response: Promise<Response>): void };
}
declare const self: {
  readonly registration: ServiceWorkerRegistration;
  readonly clients: { claim(): Promise<void> };
  skipWaiting(): Promise<void>;
  addEventListener<Type extends keyof WorkerEvents>(
    type: Type,
    listener: (event: WorkerEvents[Type]) => void,
  ): void;
};
/** Replaced by the build. */
declare const BUILD: Build;

const { assets, id, linked } = BUILD;
const { scope } = self.registration;
const cacheName = cachePrefix(scope) + id;
/** Few, so that a Pi Zero keeps answering the page meanwhile. */
const PARALLEL_DOWNLOADS = 3;
const ANY_ENCODING = { ignoreVary: true };

self.addEventListener("install", (event) => {
  // Where the browser supports this, calls of the API never wait for the worker to start.
  event.addRoutes?.({ condition: { requestDestination: "" }, source: "network" }).catch(() => undefined);
  event.waitUntil(install());
});

self.addEventListener("activate", (event) => event.waitUntil(activate()));

// A page sends one when it has registered the worker. That may have revived it after its files were removed.
self.addEventListener("message", (event) => event.waitUntil(restore()));

self.addEventListener("fetch", (event) => {
  const { request } = event;
  const kind = kindOf(request, scope);
  if (kind === null) return;
  event.respondWith(cachedOrFetched(kind, request));
  if (kind === "page") event.waitUntil(revalidate());
});

/** Stores the whole build or fails, in which case the browser keeps what it had. */
async function install(): Promise<void> {
  if ((await storePage()) !== "same") throw new Error("The node no longer serves this build");
  await self.skipWaiting();
}

async function restore(): Promise<void> {
  if ((await cachedPage()) === undefined) await storePage();
}

const cachedPage = () => caches.match(scope, { ...ANY_ENCODING, cacheName });

async function storeFiles(): Promise<void> {
  const cache = await caches.open(cacheName);
  const waiting = [ICON, ...assets];
  const download = async () => {
    for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
      const url = scope + name;
      const unchanged = name === ICON ? undefined : await caches.match(url, ANY_ENCODING);
      await cache.put(url, unchanged ?? (await fetchFile(url)));
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_DOWNLOADS }, download));
}

async function fetchFile(url: string): Promise<Response> {
  const response = await fetch(url, { redirect: "error" });
  // A proxy may answer with a page of its own.
  const isPage = response.headers.get("content-type")?.startsWith("text/html") === true;
  if (response.status !== 200 || isPage) throw new Error(`Could not download ${url}`);
  return response;
}

/** Stores the node's page, with its current headers, if it belongs to this build. Its files are stored before it. */
async function storePage(): ReturnType<typeof compare> {
  const response = await fetchPage(scope);
  const verdict = await compare(response?.clone(), linked);
  if (response === undefined || verdict !== "same") return verdict;
  if ((await cachedPage()) === undefined) await storeFiles();
  await (await caches.open(cacheName)).put(scope, response);
  return verdict;
}

async function activate(): Promise<void> {
  const obsolete = obsoleteCaches(await caches.keys(), scope, id);
  await Promise.all(obsolete.map((name) => caches.delete(name)));
  await self.clients.claim();
}

async function cachedOrFetched(kind: "page" | "file", request: Request): Promise<Response> {
  const cached = kind === "page" ? cachedPage() : caches.match(request.url, ANY_ENCODING);
  // Damaged storage must not take the page down.
  return (await cached.catch(() => undefined)) ?? fetch(request);
}

/**
 * The page makes the same check, but may be too broken to run. Nor can the browser's own update be relied on: it keeps a
 * worker whose script is gone, as after a rollback to a release without one.
 */
async function revalidate(): Promise<void> {
  if ((await storePage()) === "other") await retire(self.registration, linked);
}
