// The state that the first load shares with the lazy rest of this folder.
import { signal } from "@preact/signals";
import type { DeviceStore } from "../devices/live/device-store.ts";
import { ownUrl } from "../route/location.ts";
import type { PeerSession } from "../session/peer-session.ts";

/** One proxy may serve several meshes, each under its own path. */
export const storageKey = (): string => `last-values:${document.baseURI}`;

interface DeviceSource {
  readonly session: PeerSession;
  readonly store: DeviceStore;
  /** The `Identity.key` of the user whose devices they are. */
  readonly user: string;
}

/** Where the devices on the page come from; null on a page that does not fail over. */
export const deviceSource = signal<DeviceSource | null>(null);

/** Whether the user has done anything on this page, which a reload might undo. */
export const isTouched = signal(false);

/** Whether the page came from the cache, and the node now serves another one. */
export const isOutdated = signal(false);

/** Whether the browser has accepted the worker. It then trusts the certificate, without which it would reach no other node. */
export const isInstalled = signal(false);

/** Registers the service worker. @returns false if the browser refuses */
export async function installWorker(): Promise<boolean> {
  const registration = await navigator.serviceWorker.register(`${ownUrl}/sw.js`).catch(() => undefined);
  if (registration === undefined) return false;
  // While a page still uses a retired worker, Chromium revives that one. It neither looks for a newer one, nor installs it again.
  registration.update().catch(() => undefined);
  registration.active?.postMessage("registered");
  isInstalled.value = true;
  return true;
}
