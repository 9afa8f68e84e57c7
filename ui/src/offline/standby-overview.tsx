import type { CoreClient } from "@pi-controller/client/core";
import { useEffect, useMemo } from "preact/hooks";
import { IdentityContext, RulesContext } from "../context.ts";
import type { Identity } from "../identity/identity.ts";
import { OverviewPanels } from "../overview/overview-panels.tsx";
import { PeerSession } from "../session/peer-session.ts";
import { SessionContext } from "../session/session-context.ts";
import { browserClock, tabVisibility } from "../time/page-clock.ts";
import type { Snapshot } from "./snapshot.ts";

interface Properties {
  /** Presents the failover pass to the other node. Only the first one is used. */
  readonly client: CoreClient;
  readonly identity: Identity;
  readonly snapshot: Snapshot;
}

/** The overview as another node sees it. */
export function StandbyOverview({ client, identity, snapshot }: Properties) {
  const session = useMemo(() => {
    const components = { client, clock: browserClock, visibility: tabVisibility, random: Math.random };
    return new PeerSession(components, { mesh: false, nodes: true, events: false });
  }, []);
  useEffect(() => {
    // Ages need the mesh's time, which a page that was opened during the outage has not been told.
    identity.peerClock.value ??= {
      reportedMs: browserClock.now() + snapshot.clockOffsetMs,
      receivedAt: browserClock.monotonic(),
    };
    session.start();
    return () => session.stop();
  }, []);
  return (
    <IdentityContext.Provider value={identity}>
      <RulesContext.Provider value={snapshot.rules}>
        <SessionContext.Provider value={session}>
          <OverviewPanels />
        </SessionContext.Provider>
      </RulesContext.Provider>
    </IdentityContext.Provider>
  );
}
