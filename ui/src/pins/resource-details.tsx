import type { HeaderPin, NodeGpio } from "@pi-controller/pins/contract";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Facts, List } from "../components/panel.tsx";
import { usePinRights, usePrincipal } from "../context.ts";
import { useSession } from "../session/session-context.ts";
import { formatFrequency } from "./pin-signal.ts";
import { ReservationCard } from "./reservation-card.tsx";
import { ReserveDialog } from "./reserve-dialog.tsx";
import { kindOf, pinResource } from "./resource.ts";
import { isHolder } from "./selection.ts";
import { usePins } from "./use-node-pins.ts";

/** The selected pin or device: its functions, its reservations and the available actions. */
export function ResourceDetails() {
  const { node, chosen, views } = usePins();
  const principal = usePrincipal();
  const isMine = views.some(({ holder, resource }) => resource === chosen && isHolder(principal, holder));
  const section = useRef<HTMLElement>(null);
  useEffect(() => {
    // On a narrow screen the details are below the header, and they grow when the user's reservation has loaded.
    if (chosen !== null) section.current?.scrollIntoView({ block: "nearest" });
  }, [chosen, isMine]);
  if (chosen === null) {
    return (
      <section class="panel pin-details" aria-label="Details">
        <h2>No pin selected</h2>
        <p class="muted">Select a pin, or a device on a bus below, to see its details and use it.</p>
      </section>
    );
  }
  const pin = node.header.find(({ gpio }) => gpio !== null && pinResource(gpio) === chosen) ?? null;
  return (
    <section class="panel pin-details" aria-label={`Details of ${chosen}`} ref={section}>
      <h2>{pin === null ? chosen : `${chosen}, pin ${pin.position}`}</h2>
      <Reservations pin={pin} resource={chosen} />
      {pin !== null && <PinFacts pin={pin} node={node} />}
    </section>
  );
}

function Reservations({ pin, resource }: { readonly pin: HeaderPin | null; readonly resource: string }) {
  const { node, views, receivedAt } = usePins();
  const about = views.filter((view) => view.resource === resource);
  const { lost } = useSession();
  const principal = usePrincipal();
  const mayReserve = usePinRights()("create");
  const [reserving, setReserving] = useState(false);
  const holder = about.find(({ state }) => state === "granted");
  const waiting = about
    .filter(({ state }) => state === "waiting")
    .toSorted((one, other) => (one.position ?? 0) - (other.position ?? 0));
  // A user who holds it or is in its queue cannot reserve it again.
  const isMine = about.some((view) => isHolder(principal, view.holder));
  // Buses can work even if GPIO does not.
  const canServe = node.problem === null || kindOf(resource) !== "pin";
  const refusal = pin === null ? null : refusalOf(pin);
  const isTaken = holder !== undefined || (pin !== null && pin.reservation !== null);
  return (
    <>
      {[...(holder === undefined ? [] : [holder]), ...waiting].map((view) => (
        <ReservationCard key={view.id} view={view} />
      ))}
      {holder === undefined && isTaken && (
        <p class="muted">Reserved. You don’t have the right to see who holds it.</p>
      )}
      {!isTaken && refusal === null && waiting.length === 0 && receivedAt !== null && <p>Not reserved.</p>}
      {refusal !== null && <p class="notice">{refusal}</p>}
      {mayReserve && refusal === null && !isMine && canServe && (
        <Button
          text={isTaken ? "Join queue" : `Reserve ${resource}`}
          look={isTaken ? undefined : "primary"}
          disabled={lost.value || node.status === "unknown"}
          onClick={() => setReserving(true)}
        />
      )}
      {reserving && (
        <ReserveDialog resource={resource} pin={pin} isTaken={isTaken} onClose={() => setReserving(false)} />
      )}
    </>
  );
}

/** Why a pin cannot be reserved, or null if it can. */
function refusalOf(pin: HeaderPin): string | null {
  if (pin.reservedFor !== null) return `This pin cannot be reserved: it is used for ${pin.reservedFor}.`;
  if (pin.bus === null || kindOf(pin.bus) === "pin") return null;
  return `This pin is used by ${pin.bus}. Reserve a device on that bus instead, or turn the bus off in the board’s config.txt.`;
}

/** A pin's capabilities. */
function PinFacts({ pin, node }: { readonly pin: HeaderPin; readonly node: NodeGpio }) {
  const pwm = node.pwm
    .filter(({ gpio }) => gpio === pin.gpio)
    .map(
      ({ method, channel, minFrequencyHz, maxFrequencyHz }) =>
        `${method} (${channel}), ${formatFrequency(minFrequencyHz)} to ${formatFrequency(maxFrequencyHz)}`,
    );
  return (
    <Facts
      facts={[
        [
          "Other functions",
          pin.functions.length === 0 ? (
            "none"
          ) : (
            <ul key="functions" class="plain pin-functions">
              {pin.functions.map(({ name, alternative }) => (
                <li key={`${alternative} ${name}`}>
                  {name} <small>{alternative}</small>
                </li>
              ))}
            </ul>
          ),
        ],
        pwm.length > 0 && ["PWM", <List key="pwm" look="plain" items={pwm} />],
        pin.powerUpPull !== null && ["At power-up", `input, pulled ${pin.powerUpPull}`],
        pin.bus !== null && ["Used by bus", pin.bus],
        pin.reservedFor !== null && ["Used for", pin.reservedFor],
      ]}
    />
  );
}
