// Part of the first load. It decides when to load the rest of this folder.

import { effect } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { useIdentity } from "../context.ts";
import type { DeviceStore } from "../devices/live/device-store.ts";
import type { Identity } from "../identity/identity.ts";
import type { PeerSession } from "../session/peer-session.ts";
import { withStorage } from "../start/storage.ts";
import { RESET_PARAMETER } from "./reload.ts";
import { deviceSource, installWorker, isInstalled, isTouched, storageKey } from "./state.ts";

/** A node that is up has answered by then, so that old values do not flash before the current ones. */
const USUAL_START_MS = 400;
const AFTER_FIRST_TILE_MS = 1000;

let isLoading = false;

function load(identity: Identity): void {
  if (isLoading) return;
  isLoading = true;
  import("./start.tsx").then(
    ({ start }) => start(identity),
    // The page works without it.
    () => {
      isLoading = false;
    },
  );
}

/** Browsers also hide service workers in some private windows. */
function isPossible(): boolean {
  return window.location.protocol === "https:" && "serviceWorker" in navigator;
}

/** Takes up what an earlier visit has left in this browser, without delaying a page whose node is up. */
export function resumeOffline(identity: Identity): void {
  if (!isPossible()) return;
  const touch = () => {
    isTouched.value = true;
  };
  for (const type of ["pointerdown", "keydown", "input"])
    window.addEventListener(type, touch, { capture: true, once: true });
  if (new URLSearchParams(window.location.search).has(RESET_PARAMETER)) return load(identity);
  const isNeeded =
    navigator.serviceWorker.controller !== null ||
    withStorage((storage) => storage.getItem(storageKey()) !== null) === true;
  if (!isNeeded) return;
  effect(() => {
    // Without a login, the stored values must be erased before somebody else logs in.
    if (identity.problem.value !== null || identity.status.value?.principal === null) load(identity);
  });
  setTimeout(() => {
    setTimeout(() => load(identity), identity.principal.peek() === null ? 0 : AFTER_FIRST_TILE_MS);
  }, USUAL_START_MS);
}

/**
 * Prepares for an outage of this page's node.
 *
 * @param isReady whether the page shows its content, which should not have to wait for this
 */
export function useOffline(session: PeerSession, store: DeviceStore, isReady: boolean): void {
  const identity = useIdentity();
  useEffect(() => {
    const source = { session, store, user: identity.key.peek() };
    deviceSource.value = source;
    return () => {
      if (deviceSource.peek() === source) deviceSource.value = null;
    };
  }, [session, store]);
  useEffect(() => {
    if (!isReady || !isPossible() || isInstalled.peek()) return;
    const prepare = async () => {
      if (await installWorker()) load(identity);
    };
    const timer = setTimeout(() => void prepare(), AFTER_FIRST_TILE_MS);
    return () => clearTimeout(timer);
  }, [isReady]);
}
