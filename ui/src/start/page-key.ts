// Browsers send the session cookie to every port of this host, where apps may listen. So the node binds the page's sessions
// to a key in local storage, which only this origin can read.
import { withStorage } from "./storage.ts";

const STORAGE_KEY = "page-key";
export const PAGE_KEY_HEADER = "x-page-key";

let lastKey: string | undefined;

/** Reads the storage each time, because all tabs share the cookie and so have to agree on the key. */
export function pageKey(): string {
  const stored = withStorage((storage) => storage.getItem(STORAGE_KEY)) ?? "";
  const key = /^[0-9a-f]{64}$/.test(stored) ? stored : (lastKey ?? newKey());
  if (key !== stored) withStorage((storage) => storage.setItem(STORAGE_KEY, key));
  lastKey = key;
  return key;
}

/** Without a library, which would add 2 kB to the inline script that this is part of. */
function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(32));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** `fetch` with the page's session. Use it only for the page's own node. */
export const pageFetch: typeof fetch = (input, init) => {
  const headers = new Headers(init?.headers);
  headers.set(PAGE_KEY_HEADER, pageKey());
  return fetch(input, { redirect: "error", ...init, headers });
};
