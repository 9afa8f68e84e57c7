import type { CoreClient } from "@pi-controller/client/core";
import { createCoreClient } from "@pi-controller/client/core";
import { MeshError, rulesAllow } from "@pi-controller/schema";
import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { OtherPeer } from "../connection/other-peers.ts";
import { DEVICES_PATH } from "../devices/paths.ts";
import type { Identity } from "../identity/identity.ts";
import { ownUrl, path } from "../route/location.ts";
import { shownPath } from "../route/shown-path.ts";
import { pageFetch } from "../start/page-key.ts";
import { HOME, lastStartPage, OVERVIEW } from "../start/start-page.ts";
import { browserClock, tabVisibility, useSecond } from "../time/page-clock.ts";
import { Failover } from "./failover.ts";
import type { Memory } from "./memory.ts";
import { type Outage, outageOf, reactionTo } from "./outage.ts";
import { tokenFor } from "./pass.ts";
import { roomsOf, type Snapshot } from "./snapshot.ts";
import { StandbyOverview } from "./standby-overview.tsx";
import { StandbyBanner, StandbyStopButton, StandbyStopDialog } from "./standby-parts.tsx";
import { LiveTiles, OldTiles } from "./standby-tiles.tsx";
import { deviceSource } from "./state.ts";
import "./standby.css";

interface Properties {
  readonly identity: Identity;
  readonly memory: Memory;
}

/** That of the standby page, while it is shown. */
const shownFailover = signal<Failover | null>(null);
const isStopOpen = signal(false);

/** Takes the place of the overview, Home and the Devices page while their node is away, and of any start page that cannot load. They stay mounted, and lose nothing. */
export function Standby({ identity, memory }: Properties) {
  const snapshot = memory.snapshot.value;
  const outage = outageOf(identity.status.value, deviceSource.value?.session.lost.value === true);
  const showsTiles = ["/", HOME, OVERVIEW, `/${DEVICES_PATH}`].includes(path.value);
  // Before the node has answered, only the last visit tells which page is the start page.
  const isOverview =
    shownPath.value === OVERVIEW &&
    (path.value !== "/" || lastStartPage() === OVERVIEW) &&
    rulesAllow(snapshot?.rules ?? [], { verb: "list", resource: "nodes" });
  const isActive = snapshot !== null && outage !== null && showsTiles;
  return (
    <>
      {isActive && (
        <DuringOutage
          key={`${outage} ${isOverview}`}
          {...{ identity, isOverview, memory, outage, snapshot }}
        />
      )}
      {/* Only the user closes it, because a dialog that vanishes looks like a stop that has worked. */}
      {isStopOpen.value && (
        <StandbyStopDialog client={stopClient} onClose={() => (isStopOpen.value = false)} />
      )}
    </>
  );
}

/** The page's own node may have come back since the dialog was opened. */
function stopClient(): Pick<CoreClient, "call"> {
  return (
    shownFailover.peek()?.requireLink().client ?? createCoreClient({ baseUrl: ownUrl, fetch: pageFetch })
  );
}

interface OutageProperties extends Properties {
  readonly isOverview: boolean;
  readonly outage: Outage;
  readonly snapshot: Snapshot;
}

function DuringOutage(properties: OutageProperties) {
  const now = useSecond();
  const since = useRef(now).current;
  const isShown = useRef(false);
  const [wantsLogin, setWantsLogin] = useState(false);
  const reaction = reactionTo(properties.outage, now - since);
  // Hiding the page would hide a half-filled dialog with it. The stop dialog is outside, and needs the other node.
  isShown.current ||=
    reaction !== "wait" && (isStopOpen.peek() || document.querySelector("dialog[open]") === null);
  if (!isShown.current || wantsLogin) return null;
  return (
    <StandbyPage {...properties} failsOver={reaction === "fail-over"} onLogin={() => setWantsLogin(true)} />
  );
}

interface PageProperties extends OutageProperties {
  readonly failsOver: boolean;
  readonly onLogin: () => void;
}

function StandbyPage({ failsOver, identity, isOverview, memory, onLogin, outage, snapshot }: PageProperties) {
  const failover = useMemo(
    () =>
      createFailover(memory, snapshot, {
        nodeHere: identity.status.peek()?.node,
        withoutDevices: isOverview,
      }),
    [],
  );
  useEffect(() => (failsOver ? failover.start() : undefined), [failsOver]);
  useLayoutEffect(() => {
    shownFailover.value = failover;
    return () => {
      shownFailover.value = null;
    };
  }, []);
  const link = failover.link.value;
  const hasStop = link !== null && rulesAllow(snapshot.rules, { verb: "create", resource: "gpio-stops" });
  // The overview's own last picture says more than old tiles would.
  const isShown = !isOverview || outage !== "lost" || link !== null;
  // The stylesheet hides the parts of the UI that this page replaces.
  useLayoutEffect(() => {
    if (!isShown) return undefined;
    document.body.dataset["standby"] = hasStop ? "with-stop" : "";
    return () => {
      delete document.body.dataset["standby"];
    };
  }, [hasStop, isShown]);
  if (!isShown) return null;
  return (
    <div class={outage === "lost" ? "content" : undefined}>
      <main class="standby">
        <div class="title">
          <h1>{isOverview ? "Overview" : "Devices"}</h1>
          {hasStop && <StandbyStopButton onClick={() => (isStopOpen.value = true)} />}
        </div>
        <StandbyBanner
          snapshot={snapshot}
          isOverview={isOverview}
          through={link?.node.name}
          step={!failsOver ? "connecting" : failover.hasFailed.value ? "failed" : "searching"}
          onLogin={outage === "taken-over" ? onLogin : undefined}
        />
        {link === null && <OldTiles snapshot={snapshot} />}
        {link !== null && isOverview && (
          <StandbyOverview
            key={link.node.id}
            client={connect(memory, snapshot, link.node)}
            {...{ identity, snapshot }}
          />
        )}
        {link !== null && !isOverview && (
          <LiveTiles devices={link.devices} rules={snapshot.rules} failover={failover} />
        )}
      </main>
    </div>
  );
}

interface FailoverOptions {
  /** The node that last answered at the page's own address. */
  readonly nodeHere: string | undefined;
  readonly withoutDevices: boolean;
}

function createFailover(
  memory: Memory,
  snapshot: Snapshot,
  { nodeHere, withoutDevices }: FailoverOptions,
): Failover {
  const nodes = snapshot.others.map((node) => (node.id === nodeHere ? { ...node, url: ownUrl } : node));
  return new Failover(
    {
      connect: (node) => connect(memory, snapshot, node),
      filter: withoutDevices ? null : {},
      clock: browserClock,
      visibility: tabVisibility,
      onDevices(devices) {
        // Nothing is recorded after a logout.
        if (withoutDevices || memory.snapshot.peek() === null) return;
        memory.record({
          ...snapshot,
          rooms: roomsOf(devices),
          currentAtMs: browserClock.now(),
        });
      },
      onSessionEnded: () => memory.erase(),
    },
    nodes,
  );
}

/** A client that presents the failover pass to a node. */
function connect(memory: Memory, snapshot: Snapshot, { id, url }: OtherPeer): CoreClient {
  return createCoreClient({
    baseUrl: url,
    credentials: {
      async bearer() {
        const pass = await memory.pass();
        if (pass === undefined) throw new MeshError("PERMISSION_DENIED", "This login works on one node only");
        return tokenFor(pass, id, browserClock.now() + snapshot.clockOffsetMs);
      },
    },
    fetch: (input, init) => fetch(input, { ...init, credentials: "omit" }),
  });
}
