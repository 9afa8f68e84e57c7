import type { GpioView, NodeGpio, NodeId } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { usePinRights } from "../context.ts";
import { type Loaded, useChanges, useLoaded, useSession } from "../session/session-context.ts";
import { type LiveLevels, noLevels, withChanges, withInterruption, withLink } from "./live-levels.ts";

/** Reservations of a node, and this page's monotonic time when they were told. */
interface HeardViews {
  readonly items: readonly GpioView[];
  readonly heardAt: number;
}

/** What this page knows of the pins of one node. */
export interface NodePins {
  readonly described: Loaded<NodeGpio>;
  readonly views: Loaded<HeardViews>;
  readonly live: LiveLevels;
  /** Whether what the stream tells stands for now. */
  readonly interrupted: boolean;
  readonly reload: () => void;
}

/** Leases are asked for again at each so many refreshes of the page, beside at every event about pins. */
const REFRESHES_PER_LOOK = 3;
const MOST_VIEWS = 500;

/** Asks for the header and the reservations of a node, and follows what happens at its pins. */
export function useNodePins(node: NodeId): NodePins {
  const session = useSession();
  const live = useLiveLevels(node);
  const changes = useChanges(
    (one) => one.node === node && (one.type.startsWith("gpio.") || one.type.startsWith("cluster.node.")),
    REFRESHES_PER_LOOK,
  );
  const dependencies = [node, changes, live.gaps, live.interrupted];
  const described = useLoaded((client, call) => client.gpio.node(node, call), dependencies);
  const views = useLoaded<HeardViews>(async (client, call) => {
    const { items } = await client.gpio.list({ node, limit: MOST_VIEWS }, call);
    return { items, heardAt: session.monotonic() };
  }, dependencies);
  return {
    described,
    views,
    live,
    interrupted: live.interrupted !== null || described.value?.status === "unknown" || session.lost.value,
    reload: () => {
      described.reload();
      views.reload();
    },
  };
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

/** What is shown of a node's pins, and what it is shown from. */
export interface PinsContext {
  readonly node: NodeGpio;
  readonly views: readonly GpioView[];
  readonly pins: NodePins;
  /** `GPIO18`, `i2c-1:0x48`, `spi-0.0`; null while nothing is chosen. */
  readonly chosen: string | null;
  readonly onChoose: (resource: string) => void;
}

export interface PinsProperties {
  readonly context: PinsContext;
}
