import { listReservations } from "@pi-controller/pins/contract";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Panel } from "../components/panel.tsx";
import { newestEvent } from "../events/event-feed.ts";
import type { NodeProperties } from "../features/define-feature.ts";
import { useLoaded, useSession } from "../session/session-context.ts";
import { pinsPath } from "./paths.ts";

/** The number of a node's reservations, with a link to its header. */
export function NodePinsPanel({ node }: NodeProperties) {
  const session = useSession();
  const event = newestEvent(
    session.feed.value,
    ({ type, node: about }) => about === node.id && type.startsWith("gpio."),
  );
  const loaded = useLoaded(
    async (client, call) => {
      const [granted, waiting] = await Promise.all([
        client.call(listReservations, { node: node.id, state: "granted", limit: 1 }, call),
        client.call(listReservations, { node: node.id, state: "waiting", limit: 1 }, call),
      ]);
      return { held: granted.total, waiting: waiting.total };
    },
    [node.id, event],
  );
  return (
    <Panel title="Pins">
      <LoadedContent loaded={loaded}>{(counts) => <p>{countsText(counts)}</p>}</LoadedContent>
      <a class="button" href={pinsPath("pins", { node: node.id })}>
        Open pin header
      </a>
    </Panel>
  );
}

function countsText({ held, waiting }: { readonly held: number; readonly waiting: number }): string {
  const many =
    held === 1 ? "1 pin or device is reserved" : `${held === 0 ? "No" : held} pins or devices are reserved`;
  return waiting === 0 ? `${many}.` : `${many}; ${waiting} in the queue.`;
}
