import { useLayoutEffect } from "preact/hooks";
import { useIdentity, usePrincipal } from "../../context.ts";
import type { PeerSession } from "../../session/peer-session.ts";
import { useSession } from "../../session/session-context.ts";
import { browserClock, tabVisibility } from "../../time/page-clock.ts";
import { mayListDevices } from "../rights.ts";
import { DeviceStore } from "./device-store.ts";

/** One store for each login. */
const stores = new WeakMap<PeerSession, DeviceStore>();

/** The shared store, which is kept current while the component is mounted. */
export function useDeviceStore(): DeviceStore {
  const store = usePassiveDeviceStore();
  // An ordinary effect would wait for the next frame.
  useLayoutEffect(() => store.retain(), [store]);
  return store;
}

/** The shared store, without opening its stream. It is current only while another component uses it. */
export function usePassiveDeviceStore(): DeviceStore {
  const session = useSession();
  const principal = usePrincipal();
  const identity = useIdentity();
  let store = stores.get(session);
  if (store === undefined) {
    store = new DeviceStore(
      { client: session.client, clock: browserClock, visibility: tabVisibility },
      { mayList: mayListDevices(principal) },
    );
    store.renamings.subscribe((count) => count > 0 && void identity.refresh());
    stores.set(session, store);
  }
  return store;
}
