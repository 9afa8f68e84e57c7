import { GUEST_CLUSTER, shownHolder } from "@pi-controller/kubernetes/contract";
import { DEVICE_HOLDER, type GpioView, isDriven } from "@pi-controller/pins/contract";
import { clusterPath } from "../clusters/paths.ts";
import { Meter } from "../components/measurements.tsx";
import { Facts } from "../components/panel.tsx";
import { Ago, FromNow } from "../components/time.tsx";
import { useMay } from "../context.ts";
import { formatAgo } from "../format/time.ts";
import { useAge } from "../session/session-context.ts";
import { useSecond } from "../time/page-clock.ts";
import { type PinSignal, signalOf, signalText } from "./pin-signal.ts";
import { endTexts, formatTerm, modeText, remainingMs, remainingText, termText, valueText } from "./texts.ts";
import { usePins } from "./use-node-pins.ts";

/** The terms of a reservation. */
export function ReservationFacts({ view }: { readonly view: GpioView }) {
  const leftMs = remainingMs(view, usePins().receivedAt ?? 0, useSecond());
  const { mode, onExpire, watchdogMs, pending } = view;
  return (
    <Facts
      facts={[
        ["Mode", modeText(mode)],
        ["Namespace", view.namespace],
        ["Lease", view.state === "granted" ? remainingText(view, leftMs) : termText(view)],
        view.waitsUntil !== null && ["Leaves the queue", <FromNow key="waits" timestamp={view.waitsUntil} />],
        view.grantedAt !== null && ["Granted", <Ago key="granted" timestamp={view.grantedAt} />],
        isDriven(mode) && ["When it ends", `the pin ${endTexts[onExpire]}`],
        view.gpio === null &&
          view.holder.userName !== DEVICE_HOLDER && [
            "At a stop, or when it ends",
            view.safeTransaction === undefined
              ? "its outputs stay as they are"
              : "its safe transaction is sent",
          ],
        watchdogMs !== null && [
          "Watchdog",
          `releases the pin after ${formatTerm(watchdogMs)} without a write`,
        ],
        view.powerMilliwatts !== 0 && ["Declared power", `${view.powerMilliwatts} mW`],
        (view.priority !== 0 || view.preemptible) && [
          "Priority",
          `${view.priority}${view.preemptible ? ", can be taken by a higher priority" : ""}`,
        ],
        isDriven(mode) && [
          "Last value",
          view.keep ? "restored after a restart" : "not restored after a restart",
        ],
        pending !== null && [
          "Not yet applied",
          <span key="pending">
            {valueText(pending.value)}, written <Ago timestamp={pending.writtenAt} />; discarded{" "}
            <FromNow timestamp={pending.applyBefore} />
          </span>,
        ],
        view.token !== null && ["Token", <code key="token">{view.token}</code>],
        ["ID", <code key="id">{view.id}</code>],
      ]}
    />
  );
}

/** The holder of a reservation, with a link to its cluster if it is a Kubernetes object. */
export function HolderName({ view }: { readonly view: Pick<GpioView, "holder" | "name" | "purpose"> }) {
  const may = useMay();
  const { cluster, who } = shownHolder(view);
  if (cluster === undefined) return <>{who}</>;
  // A cluster that the mesh did not create has no page.
  const hasPage = cluster !== GUEST_CLUSTER && may("get", "clusters", cluster);
  return (
    <>
      {who} <small>in cluster {hasPage ? <a href={clusterPath(cluster)}>{cluster}</a> : cluster}</small>
    </>
  );
}

/** A pin's current signal, or "unknown" with the last value and its age. */
export function SignalValue({ signal }: { readonly signal: PinSignal }) {
  const ageMs = useAge(signal.asOf);
  const text = signalText(signal);
  if (signal.status === "current") {
    return (
      <span class={`value signal${signal.level === null ? "" : ` signal-${signal.level}`}`}>
        {text ?? "no level"}
        {signal.dutyCycle !== null && <Meter ratio={signal.dutyCycle} />}
      </span>
    );
  }
  return (
    <span class="value value-unknown">
      unknown
      {text !== null && (
        <small>
          last {text}
          {ageMs === null ? "" : `, ${formatAgo(ageMs)}`}
        </small>
      )}
    </span>
  );
}

/** Like `SignalValue`, for a table row that gets no live updates. */
export function ObservedValue({ view }: { readonly view: GpioView }) {
  if (view.state === "waiting") return <span class="muted">nothing yet</span>;
  if (view.gpio === null) return <span class="muted">no level</span>;
  return <SignalValue signal={signalOf(view, undefined, false)} />;
}
