// Connects the service worker, the memory and the standby page to the rest of the UI.

import { createCoreClient } from "@pi-controller/client/core";
import { MeshError } from "@pi-controller/schema";
import { computed, effect, untracked } from "@preact/signals";
import { render } from "preact";
import { maySeeDevices } from "../devices/rights.ts";
import type { Identity } from "../identity/identity.ts";
import { ownUrl, query, replaceQuery } from "../route/location.ts";
import { pageFetch } from "../start/page-key.ts";
import { subscribeTo } from "../subscribe-to.ts";
import { browserClock, tabVisibility } from "../time/page-clock.ts";
import { browserStorage } from "./browser-storage.ts";
import { Memory } from "./memory.ts";
import { checkForUpdate, removeWorker } from "./page-cache.ts";
import { requestPass } from "./pass.ts";
import { RESET_PARAMETER } from "./reload.ts";
import { isStillOwn, loginOf, roomsOf } from "./snapshot.ts";
import { Standby } from "./standby.tsx";
import { deviceSource, isInstalled } from "./state.ts";

/** A pass lasts hours at least, but a new password or second factor voids it. */
const RENEW_PASS_MS = 15 * 60_000;
const RETRY_PASS_MS = 20_000;

/** Call it once. It runs for as long as the page does. */
export async function start(identity: Identity): Promise<void> {
  const memory = new Memory({ storage: browserStorage, clock: browserClock });
  memory.load();
  eraseWhenLoginEnds(identity, memory);
  tabVisibility.onChange(() => memory.flush());
  window.addEventListener("pagehide", () => memory.flush());
  render(
    <Standby identity={identity} memory={memory} />,
    document.body.appendChild(document.createElement("div")),
  );

  if (query.value.has(RESET_PARAMETER)) {
    replaceQuery({ [RESET_PARAMETER]: null });
    await removeWorker();
  } else {
    checkOnEachConnection(identity, memory);
  }

  const login = computed(() =>
    identity.key.value === "" || identity.departure.value !== null
      ? null
      : `${identity.status.value?.node} ${identity.key.value}`,
  );
  effect(() => {
    // An upgrade erases the pass of a login that goes on.
    subscribeTo(memory.erasures);
    return isInstalled.value && login.value !== null ? renewPass(memory) : undefined;
  });
  effect(() => (isInstalled.value ? untracked(() => recordValues(identity, memory)) : undefined));
}

function eraseWhenLoginEnds(identity: Identity, memory: Memory): void {
  effect(() => {
    const status = identity.status.value;
    const snapshot = memory.snapshot.peek();
    if (status === null) return;
    const isOver = snapshot === null ? status.principal === null : !isStillOwn(snapshot, status);
    if (isOver || identity.departure.value !== null) memory.erase();
    if (status.state === "unclaimed") void removeWorker();
  });
}

/** A node that comes back may have been upgraded. */
function checkOnEachConnection(identity: Identity, memory: Memory): void {
  const connection = computed(
    () => `${identity.problem.value === null} ${deviceSource.value?.session.lost.value === true}`,
  );
  // After a rollback, neither the page nor the node may know that a logout must end the pass.
  connection.subscribe(() => void checkForUpdate(() => memory.erase()));
}

/** Keeps a pass for the current login. @returns a function that stops it */
function renewPass(memory: Memory): () => void {
  const client = createCoreClient({ baseUrl: ownUrl, fetch: pageFetch });
  let isStopped = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const renew = async () => {
    let waitMs = RENEW_PASS_MS;
    try {
      // A request from a hidden tab would keep an unused session from expiring.
      const pass = tabVisibility.visible() ? await requestPass(client) : undefined;
      if (pass === undefined) waitMs = RETRY_PASS_MS;
      else if (!isStopped) memory.keepPass(pass);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      // This login is valid on one node only, which retrying will not change.
      if (error.code === "PERMISSION_DENIED") return;
      waitMs = RETRY_PASS_MS;
    }
    if (!isStopped) timer = setTimeout(() => void renew(), waitMs);
  };
  void renew();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}

/** Records the login and the tiles whenever the node has said something, which shows that they are current. */
function recordValues(identity: Identity, memory: Memory): () => void {
  const rooms = computed(() => {
    const store = deviceSource.value?.store;
    if (store?.isCurrent !== true) return null;
    return roomsOf(
      (store.devices.value ?? []).map((device) => ({ ...device, state: store.stateOf(device.name) })),
    );
  });
  return effect(() => {
    const status = identity.status.value;
    const source = deviceSource.value;
    if (status === null || status.principal === null || identity.departure.value !== null) return;
    // The previous user's devices stay on the page until it has been rendered again.
    if (source?.user !== identity.key.value || source.session.lost.value || !maySeeDevices(status.principal))
      return;
    subscribeTo(source.session.refreshes);
    const currentAtMs = browserClock.now();
    const clockOffsetMs = (untracked(() => identity.peerNow()) ?? currentAtMs) - currentAtMs;
    const login = loginOf(status, status.principal, new URL(window.location.href));
    // The overview does not follow the devices, so their last values keep their age.
    const before = memory.snapshot.peek();
    const kept = rooms.value === null && before !== null && isStillOwn(before, status) ? before : undefined;
    memory.record({
      ...login,
      clockOffsetMs,
      currentAtMs: kept?.currentAtMs ?? currentAtMs,
      rooms: rooms.value ?? kept?.rooms ?? [],
    });
  });
}
