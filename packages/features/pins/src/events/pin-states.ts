// The owner's side of `gpio.state.changed`. Merging here keeps a fast input's edges off the network.
import { type GpioChange, isExpanderLine } from "@pi-controller/hardware/schemas";
import { type Batch, type CallContext, type Poll, pollFeed } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import { isSameRun } from "../contract/changes.ts";
import type { PinStateData } from "../contract/schemas/changes.ts";
import { mayIn, wantedChanges } from "../mesh/call-context.ts";
import type { OwnedReservation, PinOwner } from "../owner/pin-owner.ts";
import type { ChangeFeed } from "../owner/reporting/change-ring.ts";
import { clusterField } from "../owner/reporting/events.ts";

export type PinState = PinStateData & { readonly timestamp: string };

export interface PinStatesComponents {
  readonly feed: ChangeFeed;
  readonly owner: () => Promise<Pick<PinOwner, "list">>;
  readonly clock: Clock;
}

/** Changes in one batch that are sent one by one. Enough for the pulses of buttons, and for their bouncing. */
const MAX_UNMERGED = { perPin: 8, inAll: 64 };

/** Answers one poll. It reads all that the feed has, so a reader never lags behind. @throws MeshError if the pins are unusable */
export async function nextPinStates(
  { clock, feed, owner }: PinStatesComponents,
  poll: Poll,
  context: CallContext,
): Promise<Batch<PinState>> {
  const { requester, signal } = context;
  const pins = await owner();
  // Taken before the levels are read, so that a change in between is not missed.
  const cursor = feed.cursor();
  if (poll.cursor !== undefined && !isSameRun(poll.cursor, cursor)) {
    const mayWatch = mayIn(requester, { verb: "watch", resource: "gpio" });
    const watched = (await pins.list(undefined, context)).filter(({ record }) => mayWatch(record.namespace));
    return { cursor, changes: watched.flatMap(snapshotOf), coalesced: 0 };
  }
  const everything = { ...poll, limit: Number.MAX_SAFE_INTEGER };
  return mergeChanges(await pollFeed(feed, everything, wantedChanges({}, requester), { clock, signal }));
}

/** Replaces the changes of each busy pin with its last one. The order stays. */
export function mergeChanges(batch: Batch<GpioChange>): Batch<PinState> {
  const byPin = Map.groupBy(batch.changes, ({ gpio }) => gpio);
  const unmerged = [...byPin.values()].filter(({ length }) => length <= MAX_UNMERGED.perPin).flat();
  const maxPerPin = unmerged.length <= MAX_UNMERGED.inAll ? MAX_UNMERGED.perPin : 1;
  const changes = batch.changes.flatMap((change) => {
    const ofPin = byPin.get(change.gpio) ?? [];
    if (ofPin.length <= maxPerPin) return stateOf(change, 0);
    return change === ofPin.at(-1) ? stateOf(change, ofPin.length - 1) : [];
  });
  return { ...batch, changes };
}

function stateOf(
  { gpio, node: _node, resource, type: _type, ...change }: GpioChange,
  merged: number,
): PinState {
  return { resource: resource ?? `GPIO${gpio}`, gpio: isExpanderLine(gpio) ? null : gpio, ...change, merged };
}

/** Empty for a queued request, and for a device on a bus. */
function snapshotOf({ asOf, gpio, observed, record }: OwnedReservation): PinState[] {
  const { holder, id, mode, name, namespace, resource, state } = record;
  if (state !== "granted" || mode.kind === "i2c" || mode.kind === "spi") return [];
  return [
    {
      resource,
      gpio,
      reservation: id,
      namespace,
      name: name ?? null,
      ...clusterField(holder.userName),
      cause: "snapshot",
      level: observed.level,
      dutyCycle: observed.dutyCycle,
      ...(observed.fault !== null && { fault: observed.fault }),
      kernelTimestampNs: null,
      merged: 0,
      timestamp: asOf,
    },
  ];
}
