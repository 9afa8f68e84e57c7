import { awaitsBlocks, capitalized, type DeviceBlock, type DeviceTrip } from "@pi-controller/device-model";
import { liftBlocks, resetDevice } from "@pi-controller/devices/contract";
import type { ComponentChildren } from "preact";
import { Button } from "../../components/button.tsx";
import { Panel } from "../../components/panel.tsx";
import { Ago, FromNow } from "../../components/time.tsx";
import { useClient, useMay } from "../../context.ts";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { Named } from "../live/named.tsx";
import { useDeviceStore } from "../live/use-devices.ts";
import { LiftButton } from "./lift-button.tsx";

interface Properties {
  readonly device: ListedDevice;
}

/** A device's trip and blocks, and the buttons that end them. Renders nothing while it has neither. */
export function ProtectionPanel({ device }: Properties) {
  const { blocks = [], rules = [], trip } = useDeviceStore().stateOf(device.name).protection ?? {};
  if (trip === undefined && blocks.length === 0) return null;
  // A condition such as "on without flow" ends with the trip, but would trip the pump again while it is primed.
  const endedRule = rules.find((rule) => rule === trip?.rule && !blocks.some((block) => block.rule === rule));
  return (
    <Panel title="Protection" manual="guides/protections">
      <ul class="protection-list">
        {trip !== undefined && (
          <TripItem device={device} trip={trip}>
            {endedRule !== undefined && <LiftButton device={device} rule={endedRule} reason={trip.text} />}
          </TripItem>
        )}
        {blocks.map((block) => (
          <BlockItem key={block.rule} device={device} block={block} />
        ))}
      </ul>
    </Panel>
  );
}

interface TripProperties extends Properties {
  readonly trip: DeviceTrip;
  /** More buttons. */
  readonly children: ComponentChildren;
}

function TripItem({ children, device: { name, node }, trip }: TripProperties) {
  const client = useClient();
  const mayReset = useMay()("update", "device-trips", name);
  const submission = useSubmission();
  const reset = () => void submission.run(() => client.call(resetDevice, { name, node }));
  return (
    <li>
      <div>
        <p>
          <Named text={capitalized(trip.text)} /> · <Ago timestamp={trip.since} />
        </p>
        <p class="muted">{adviceOn(trip, mayReset)}</p>
        <SubmissionError of={submission} />
      </div>
      {children}
      {mayReset &&
        (trip.awaits !== undefined ? (
          <Button text="Run it unprotected" disabled={submission.busy} onClick={reset} />
        ) : (
          <Button text="Reset" look="primary" disabled={submission.busy} onClick={reset} />
        ))}
    </li>
  );
}

function adviceOn(trip: DeviceTrip, mayReset: boolean): string {
  if (awaitsBlocks(trip)) return "It waits until the rules that protect it are back.";
  return mayReset
    ? "Fix the cause first: after the reset, a rule or thermostat can start it at once."
    : "Ask an operator or admin to reset it.";
}

function BlockItem({ block, device }: Properties & { readonly block: DeviceBlock }) {
  const { lifted, rule, text } = block;
  const { name, node } = device;
  const client = useClient();
  const mayLift = useMay()("update", "device-blocks", name);
  const submission = useSubmission();
  const endLift = () =>
    void submission.run(() => client.call(liftBlocks, { name, node, rule, forSeconds: 0 }));
  return (
    <li>
      <div>
        <p>
          <Named text={lifted === undefined ? capitalized(text) : `Normally ${text}`} />
        </p>
        {lifted !== undefined && (
          <p class="warning">
            <Named text={`Lifted by ${lifted.by}`} />. It applies again <FromNow timestamp={lifted.until} />.
          </p>
        )}
        <SubmissionError of={submission} />
      </div>
      {lifted === undefined ? (
        <LiftButton device={device} rule={rule} reason={text} />
      ) : (
        mayLift && <Button text="End the lift" onClick={endLift} />
      )}
    </li>
  );
}
