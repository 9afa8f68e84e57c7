import type { GpioView, NodeGpio } from "@pi-controller/pins/contract";
import { listReservations, showPins } from "@pi-controller/pins/contract";
import type { NodeId } from "@pi-controller/schema";
import { createContext } from "preact";
import { useEffect, useState } from "preact/hooks";
import { usePinRights, useProvided } from "../context.ts";
import { query, replaceQuery } from "../route/location.ts";
import {
  type Loaded,
  useChanges,
  useDisplayNames,
  useLoaded,
  useSession,
} from "../session/session-context.ts";
import { type LiveLevels, noLevels, withChanges, withInterruption, withLink } from "./live-levels.ts";
import { parseResource } from "./resource.ts";

/** What this page knows of the pins of the node that it shows, and which of them is chosen. */
interface NodePins {
  readonly node: NodeGpio;
  /** Its reservations. */
  readonly views: readonly GpioView[];
  /** This page's monotonic time in ms when they were told; null until they are. */
  readonly receivedAt: number | null;
  /** Why they could not be read. */
  readonly problem: string | undefined;
  readonly live: LiveLevels;
  /** The node does not answer: what the stream has told does not stand for now. */
  readonly interrupted: boolean;
  readonly reload: () => void;
  /** `GPIO18`, `i2c-1:0x48`, `spi-0.0`; null while nothing is chosen. The address bar keeps it. */
  readonly chosen: string | null;
  readonly choose: (resource: string) => void;
}

export const PinsContext = createContext<NodePins | null>(null);

export function usePins(): NodePins {
  return useProvided(PinsContext, "the pins of a node");
}

/** Leases are asked for again at each so many refreshes of the page, beside at every event about pins. */
const POLL_EVERY_REFRESHES = 3;
const MAX_VIEWS = 500;

/** Asks for the header and the reservations of a node, and follows what happens at its pins. */
export function useNodePins(node: NodeId): Omit<Loaded<NodePins>, "replace"> {
  const session = useSession();
  const live = useLiveLevels(node);
  const named = useDisplayNames();
  const changes = useChanges(
    (one) => one.node === node && (one.type.startsWith("gpio.") || one.type.startsWith("cluster.node.")),
    POLL_EVERY_REFRESHES,
  );
  const dependencies = [node, changes, live.gaps, live.interrupted];
  const described = useLoaded((client, call) => client.call(showPins, { id: node }, call), dependencies);
  const views = useLoaded(async (client, call) => {
    const { items } = await client.call(listReservations, { node, limit: MAX_VIEWS }, call);
    return { items, receivedAt: session.monotonic() };
  }, dependencies);
  const value: NodePins | null = described.value && {
    node: named(described.value),
    views: views.value?.items.map(named) ?? [],
    receivedAt: views.value?.receivedAt ?? null,
    problem: views.error?.message,
    live,
    interrupted: live.interrupted !== null || described.value.status === "unknown" || session.lost.value,
    reload: () => {
      described.reload();
      views.reload();
    },
    chosen: parseResource(query.value.get("resource")),
    choose: (resource) => replaceQuery({ node, resource }),
  };
  return { ...described, value };
}

/** Follows the changes at the pins of a node while the page shows them. */
function useLiveLevels(node: NodeId): LiveLevels {
  const { client } = useSession();
  const mayWatch = usePinRights()("watch");
  const [levels, setLevels] = useState(noLevels);
  useEffect(() => {
    setLevels(noLevels);
    if (!mayWatch) return;
    let left = false;
    const stream = client.gpio.follow(
      { node },
      {
        onChanges: (changes, coalesced) => setLevels((before) => withChanges(before, changes, coalesced)),
        onInterruption: (interrupted, reason) =>
          setLevels((before) => withInterruption(before, interrupted, reason)),
        // Its own end is told, too, when another node is looked at by then.
        onStatus: (status) => {
          if (!left) setLevels((before) => withLink(before, status));
        },
      },
    );
    return () => {
      left = true;
      stream.close();
    };
  }, [client, node, mayWatch]);
  return levels;
}
