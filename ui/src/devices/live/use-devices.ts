import { useEffect } from "preact/hooks";
import type { PeerSession } from "../../session/peer-session.ts";
import { useSession } from "../../session/session-context.ts";
import { browserClock, tabVisibility } from "../../time/page-clock.ts";
import { DeviceStore } from "./device-store.ts";

/** One store for each login. A provider would put the store and the contract into the first load. */
const stores = new WeakMap<PeerSession, DeviceStore>();

/** The shared store, which is kept current while the component is mounted. */
export function useDeviceStore(): DeviceStore {
  const session = useSession();
  const store =
    stores.get(session) ??
    new DeviceStore({ client: session.client, clock: browserClock, visibility: tabVisibility });
  stores.set(session, store);
  useEffect(() => store.retain(), [store]);
  return store;
}
