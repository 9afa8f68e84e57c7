import { listReservations } from "@pi-controller/client/routes";
import { shownHolder } from "@pi-controller/kubernetes/contract";
import { LoadedContent } from "../components/loaded-content.tsx";
import { pinsPath } from "../pins/paths.ts";
import { HolderName, ObservedValue } from "../pins/reservation-facts.tsx";
import { useChanges, useDisplayNames } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { Summary } from "./summaries.tsx";

/** Only the nodes of the listed pins are asked for their levels. */
const MAX_LISTED = 5;
const POLL_EVERY_REFRESHES = 5;

export function HeldPins() {
  const named = useDisplayNames();
  const loaded = usePolled(
    (client, call) => client.call(listReservations, { state: "granted", limit: MAX_LISTED }, call),
    useChanges(({ type }) => type.startsWith("gpio.stop"), POLL_EVERY_REFRESHES),
  );
  const figure = loaded.value === null ? undefined : `${loaded.value.total || "none"} held`;
  return (
    <Summary title="Pins" href={pinsPath("reservations")} figure={figure}>
      <LoadedContent loaded={loaded}>
        {({ items }) =>
          items.length === 0 ? (
            <p class="muted">People, programs and pods reserve a pin before they drive it.</p>
          ) : (
            <ul class="summary-rows">
              {items.map((view) => (
                <li key={view.id}>
                  <a href={pinsPath("pins", { node: view.node, resource: view.resource })}>
                    {view.resource} on {named(view).nodeName}
                  </a>
                  <ObservedValue view={view} />
                  <small>
                    {shownHolder(view).name && `${shownHolder(view).name}: `}
                    <HolderName view={view} />
                  </small>
                </li>
              ))}
            </ul>
          )
        }
      </LoadedContent>
    </Summary>
  );
}
