import { useEffect, useMemo } from "preact/hooks";
import { App } from "./app.tsx";
import { useClient, useIdentity, useMay } from "./context.ts";
import { allFeatures } from "./features/all-features.ts";
import { FeaturesProvider } from "./features/parts.tsx";
import { PeerSession } from "./session/peer-session.ts";
import { SessionContext } from "./session/session-context.ts";
import { browserClock, tabVisibility } from "./time/page-clock.ts";

/** The application for the user who is logged in. Nothing of it outlives their login: it starts anew for the next one. */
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
  // The stream ends at once with the session, where the next question would come later.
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
