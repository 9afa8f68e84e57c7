import type { K3sState } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { isTokenRefused } from "./server-token.ts";

const REFUSED = 'level=fatal msg="bootstrap data already found and encrypted with different token"';

it.each<[string, Partial<K3sState>, boolean]>([
  ["counts as refused when it does not open the data", {}, true],
  ["counts as refused while systemd tries it again", { state: "starting", restarts: 2 }, true],
  [
    "counts as refused when the password file is ahead",
    { reason: 'level=fatal msg="cred/passwd newer than datastore"' },
    true,
  ],
  [
    "counts as refused when K3s shuts down over it",
    { reason: REFUSED.replace('fatal msg="', 'error msg="Shutdown request received: ') },
    true,
  ],
  [
    "counts as refused when K3s panics over it",
    { reason: "panic: bootstrap data already found and encrypted with different token" },
    true,
  ],
  ["is not blamed for the log of the previous token", { state: "starting", restarts: 0 }, false],
  ["is not blamed for a later failure", { reason: `${REFUSED}\nlevel=fatal msg="no space left"` }, false],
])("a server token %s", (_title, changes, expected) => {
  const failed: K3sState = { state: "failed", role: "server", version: null, sha256: null, reason: REFUSED };
  expect(isTokenRefused({ ...failed, ...changes })).toBe(expected);
});
