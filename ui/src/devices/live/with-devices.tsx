import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { NoDataYet, Problem } from "../../components/loaded-content.tsx";
import { useOffline } from "../../offline/loader.ts";
import { useSession } from "../../session/session-context.ts";
import type { ListedDevice } from "./device-store.ts";
import { TimeZoneProvider } from "./time-zone.tsx";
import { useDeviceStore } from "./use-devices.ts";

interface Properties {
  /** Adds the sensors that stand for the nodes. */
  readonly withNodes?: boolean;
  readonly children: (devices: readonly ListedDevice[]) => ComponentChildren;
}

/** Renders its children with the live list of devices, and says so while that is loading or interrupted. */
export function WithDevices({ children, withNodes = false }: Properties) {
  const store = useDeviceStore();
  const session = useSession();
  const { lost } = session;
  useOffline(session, store, store.devices.value !== null);
  const devices = withNodes ? store.readable : store.devices.value;
  const problem = store.problem.value;
  // The session notices that the peer is back sooner than the stream's next attempt.
  useEffect(() => {
    if (!lost.value && store.problem.peek() !== null) store.reconnect();
  }, [lost.value]);
  return (
    <>
      {problem !== null && !lost.value && (
        <div class="with-remedy">
          <Problem what="Devices are not being updated" text={problem} />
          <Button text="Try again" look="quiet" onClick={() => store.reconnect()} />
        </div>
      )}
      {devices !== null ? (
        <TimeZoneProvider>{children(devices)}</TimeZoneProvider>
      ) : (
        problem === null && <NoDataYet />
      )}
    </>
  );
}
