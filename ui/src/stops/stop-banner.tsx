import type { NodeView } from "@pi-controller/schema";
import { useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Banner } from "../components/notices.tsx";
import { lazyPage } from "../components/pages.tsx";
import { Moment } from "../components/time.tsx";
import { UserName } from "../components/user-name.tsx";
import { useMay } from "../context.ts";
import { shownName } from "../format/names.ts";
import { formatAgo, formatMoment } from "../format/time.ts";
import { useAge, useDisplayNames, useNameOf, useSession } from "../session/session-context.ts";
import {
  type ActiveStop,
  activeStops,
  outputsOf,
  stopAnnouncement,
  stopCause,
  useStops,
} from "./active-stops.ts";
import { UnprotectedDevices } from "./unprotected-devices.tsx";

// It needs the contract of devices, which the first load does without.
const ClearStopDialog = lazyPage(async () => (await import("./clear-stop-dialog.tsx")).ClearStopDialog);

/** Shown while any emergency stop is active: which outputs are off, who stopped them, when and why. */
export function StopBanner() {
  const { lost, nodes } = useSession();
  const nameOf = useNameOf();
  const named = useDisplayNames();
  const mayClear = useMay()("delete", "gpio-stops");
  const list = useStops().value;
  const [clearing, setClearing] = useState<ActiveStop | null>(null);
  const stops = list === null ? [] : activeStops(list).map(named);
  const unreachable =
    list === null || list.mesh.length === 0 ? [] : unreachableNames(nodes.value?.value ?? []);
  const unconfirmed = (list?.unconfirmed ?? []).map(nameOf).filter((name) => !unreachable.includes(name));
  if (stops.length === 0 && clearing === null) return null;
  // All stops of one node, or of the whole mesh, are cleared by one button.
  const isFirst = ({ node }: ActiveStop, index: number) =>
    stops.findIndex((other) => other.node === node) === index;
  return (
    <Banner kind="stop" label="Emergency stop">
      <div>
        {stops.map((stop, index) => (
          <div key={stop.id} class="banner-line">
            <StopText stop={stop} hasSummary={list?.summary !== undefined} />
            {mayClear && isFirst(stop, index) && (
              <Button
                text={`Clear ${stop.nodeName === null ? "for all nodes" : `for ${stop.nodeName}`}`}
                disabled={lost.value}
                onClick={() => setClearing(stop)}
              />
            )}
          </div>
        ))}
        {list?.summary !== undefined && (
          <p>
            <strong>Reported at the stop:</strong> {list.summary}
          </p>
        )}
        {unconfirmed.length > 0 && (
          <p>
            <strong>Not confirmed yet by {unconfirmed.toSorted().join(", ")}.</strong> Outputs there may still
            be on.
          </p>
        )}
        {unreachable.length > 0 && (
          <p>
            <strong>Down or not responding: {unreachable.join(", ")}.</strong> Their outputs may still be on,
            and stop as soon as they reconnect.
          </p>
        )}
        {list !== null && <UnprotectedDevices list={list} />}
        {lost.value && <p>This is the last known state: the node is not responding.</p>}
      </div>
      {clearing !== null && <ClearStopDialog stop={clearing} onClose={() => setClearing(null)} />}
    </Banner>
  );
}

/** Peers that may not have received a recent stop. */
function unreachableNames(nodes: readonly NodeView[]): readonly string[] {
  return nodes
    .filter(({ kind, membership }) => kind === "peer" && membership.state !== "alive")
    .map(shownName)
    .sort();
}

function StopText({ hasSummary, stop }: { readonly hasSummary: boolean; readonly stop: ActiveStop }) {
  const ageMs = useAge(stop.since);
  return (
    <p>
      <strong>Emergency stop of {outputsOf(stop.nodeName)}</strong> by <UserName name={stopCause(stop)} />
      {", "}
      <Moment timestamp={stop.since} text={ageMs === null ? formatMoment(stop.since) : formatAgo(ageMs)} />
      {stop.reason === "" ? "" : `: ${stop.reason}`}.
      {!hasSummary &&
        " Outputs are in their safe state and cannot be changed. Any that have failed or are out of reach may still be on."}
    </p>
  );
}

/** Announces emergency stops to screen readers. The banner itself cannot, because its age changes every second. */
export function StopAnnouncer() {
  const list = useStops().value;
  const wasActive = useRef(false);
  const text = list === null ? "" : stopAnnouncement(activeStops(list));
  if (text !== "") wasActive.current = true;
  return (
    <p class="visually-hidden" role="alert" aria-live="assertive">
      {text !== "" ? text : wasActive.current ? "All emergency stops are cleared." : ""}
    </p>
  );
}
