import type { DeviceBlock, DeviceTrip } from "@pi-controller/device-model";
import { liftBlocks, MAX_LIFT_SECONDS, resetDevice } from "@pi-controller/devices/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { Panel } from "../../components/panel.tsx";
import { Ago, FromNow } from "../../components/time.tsx";
import { useClient, useMay } from "../../context.ts";
import { Field } from "../../forms/fields.tsx";
import { amountIn } from "../../forms/filled-in.ts";
import { FormDialog } from "../../forms/form.tsx";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { Named } from "../live/named.tsx";
import { useDeviceStore } from "../live/use-devices.ts";
import { capitalized } from "../texts.ts";

interface Properties {
  readonly device: ListedDevice;
}

/** A device's trip and blocks, and the buttons that end them. Renders nothing while it has neither. */
export function ProtectionPanel({ device }: Properties) {
  const { blocks = [], trip } = useDeviceStore().stateOf(device.name).protection ?? {};
  if (trip === undefined && blocks.length === 0) return null;
  return (
    <Panel title="Protection" manual="guides/protections">
      <ul class="protection-list">
        {trip !== undefined && <TripItem device={device} trip={trip} />}
        {blocks.map((block) => (
          <BlockItem key={block.rule} device={device} block={block} />
        ))}
      </ul>
    </Panel>
  );
}

function TripItem({ device: { name, node }, trip }: Properties & { readonly trip: DeviceTrip }) {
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
        <p class="muted">
          {mayReset
            ? "Fix the cause first: after the reset, a rule or thermostat can start it at once."
            : "Ask an operator or admin to reset it."}
        </p>
        <SubmissionError of={submission} />
      </div>
      {mayReset && <Button text="Reset" look="primary" disabled={submission.busy} onClick={reset} />}
    </li>
  );
}

type BlockProperties = Properties & { readonly block: DeviceBlock };

function BlockItem({ block, device }: BlockProperties) {
  const { lifted, rule, text } = block;
  const { name, node } = device;
  const client = useClient();
  const mayLift = useMay()("update", "device-blocks", name);
  const submission = useSubmission();
  const [isLifting, setLifting] = useState(false);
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
      {mayLift && (
        <Button
          text={lifted === undefined ? "Lift for some minutes" : "End the lift"}
          onClick={lifted === undefined ? () => setLifting(true) : endLift}
        />
      )}
      {isLifting && <LiftDialog device={device} block={block} onClose={() => setLifting(false)} />}
    </li>
  );
}

const DEFAULT_LIFT_MINUTES = 5;
const MAX_LIFT_MINUTES = MAX_LIFT_SECONDS / 60;

function LiftDialog({ block, device, onClose }: BlockProperties & { readonly onClose: () => void }) {
  const { displayName, name, node } = device;
  const client = useClient();
  const [text, setText] = useState(String(DEFAULT_LIFT_MINUTES));
  const minutes = amountIn(text, "min");
  const isValid = typeof minutes === "number" && minutes >= 0.1 && minutes <= MAX_LIFT_MINUTES;
  const lift = async (): Promise<void> => {
    await client.call(liftBlocks, {
      name,
      node,
      rule: block.rule,
      forSeconds: Math.round(Number(minutes) * 60),
    });
    onClose();
  };
  return (
    <FormDialog
      title={`Lift the block of ${displayName}?`}
      manual="guides/protections#lift-a-block"
      action="Lift"
      busyText="Lifting…"
      danger
      disabled={!isValid}
      onSubmit={lift}
      onClose={onClose}
    >
      <p>
        It is <Named text={block.text} />.
      </p>
      <p>
        While the block is lifted, people can operate it, and a rule or thermostat can start it at once. The
        lift is recorded under your name.
      </p>
      <Field
        label="Minutes"
        autoFocus
        inputMode="decimal"
        value={text}
        onInput={setText}
        problem={isValid || text === "" ? undefined : `Enter a number from 0.1 to ${MAX_LIFT_MINUTES}.`}
      />
    </FormDialog>
  );
}
