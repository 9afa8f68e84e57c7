import { useEffect, useMemo } from "preact/hooks";
import { App } from "./app.tsx";
import { useClient, useIdentity, useMay, usePrincipal } from "./context.ts";
import { HeldHere, HeldHereContext, tabMemory } from "./pins/held-here.ts";
import { PeerSession } from "./session/peer-session.ts";
import { SessionContext } from "./session/session-context.ts";
import { StopsContext, useLoadedStops } from "./stops/standing-stops.ts";
import { StopPassContext, useRenewedStopPass } from "./stops/stop-elsewhere.ts";
import { browserClock, tabVisibility } from "./time/page-clock.ts";

/** The application for the user who is logged in. Nothing of it outlives their login: it starts anew for the next one. */
export function SignedIn() {
  const client = useClient();
  const identity = useIdentity();
  const { userName, via } = usePrincipal();
  const may = useMay();
  const session = useMemo(() => {
    const sight = { mesh: may("get", "mesh"), nodes: may("list", "nodes"), events: may("watch", "events") };
    const components = { client, clock: browserClock, visibility: tabVisibility, random: Math.random };
    return new PeerSession(components, sight);
  }, []);
  const held = useMemo(
    () => new HeldHere({ client, clock: browserClock, memory: tabMemory(userName, window.sessionStorage) }),
    [],
  );
  useEffect(() => {
    const warn = (event: BeforeUnloadEvent) => {
      // The browser asks in its own words.
      if (held.kept.value.size > 0) event.preventDefault();
    };
    window.addEventListener("beforeunload", warn);
    void held.resume();
    return () => {
      window.removeEventListener("beforeunload", warn);
      held.stop();
    };
  }, [held]);
  // A login at an OpenID provider is good for one node.
  const mayStopElsewhere = via === "session" && may("create", "gpio-stops");
  const pass = useRenewedStopPass(mayStopElsewhere);
  useEffect(() => {
    const online = () => session.refreshNow();
    session.start();
    window.addEventListener("online", online);
    return () => {
      session.stop();
      window.removeEventListener("online", online);
    };
  }, [session]);
  const { state } = session.stream.value;
  // The stream ends at once with the session, where the next question would come later.
  useEffect(() => {
    if (state === "closed") void identity.ask();
  }, [state]);
  return (
    <SessionContext.Provider value={session}>
      <HeldHereContext.Provider value={held}>
        <StopPassContext.Provider value={pass}>
          <WithStops />
        </StopPassContext.Provider>
      </HeldHereContext.Provider>
    </SessionContext.Provider>
  );
}

/** Every page shows the emergency stops that stand. */
function WithStops() {
  return (
    <StopsContext.Provider value={useLoadedStops()}>
      <App />
    </StopsContext.Provider>
  );
}
