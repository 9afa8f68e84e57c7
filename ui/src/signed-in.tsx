import { useEffect, useMemo } from "preact/hooks";
import { App } from "./app.tsx";
import { useClient, useIdentity, useMay } from "./context.ts";
import { allFeatures } from "./features/all-features.ts";
import { FeaturesProvider } from "./features/parts.tsx";
import { PeerSession } from "./session/peer-session.ts";
import { SessionContext } from "./session/session-context.ts";
import { browserClock, tabVisibility } from "./time/page-clock.ts";

/** The application for the logged-in user. It is remounted for each login, so no state carries over. */
export function SignedIn() {
  const client = useClient();
  const identity = useIdentity();
  const may = useMay();
  const session = useMemo(() => {
    const access = { mesh: may("get", "mesh"), nodes: may("list", "nodes"), events: may("watch", "events") };
    const components = { client, clock: browserClock, visibility: tabVisibility, random: Math.random };
    return new PeerSession(components, access);
  }, []);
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
  // The stream closes as soon as the session ends, which is sooner than the next poll.
  useEffect(() => {
    if (state === "closed") void identity.refresh();
  }, [state]);
  return (
    <SessionContext.Provider value={session}>
      <FeaturesProvider features={allFeatures}>
        <App />
      </FeaturesProvider>
    </SessionContext.Provider>
  );
}
