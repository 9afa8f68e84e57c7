import { liftBlocks, MAX_LIFT_SECONDS } from "@pi-controller/devices/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { useClient, useMay } from "../../context.ts";
import { Field } from "../../forms/fields.tsx";
import { amountIn } from "../../forms/filled-in.ts";
import { FormDialog } from "../../forms/form.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { Named } from "../live/named.tsx";

const DEFAULT_LIFT_MINUTES = 5;
const MAX_LIFT_MINUTES = MAX_LIFT_SECONDS / 60;

interface Properties {
  readonly device: ListedDevice;
  readonly rule: string;
  /** The text of the rule's block or trip. */
  readonly reason: string;
}

/** Lifts one rule's block. Renders nothing for a user who may not do that. */
export function LiftButton(properties: Properties) {
  const may = useMay();
  const [isOpen, setOpen] = useState(false);
  if (!may("update", "device-blocks", properties.device.name)) return null;
  return (
    <>
      <Button text="Lift for some minutes" onClick={() => setOpen(true)} />
      {isOpen && <LiftDialog {...properties} onClose={() => setOpen(false)} />}
    </>
  );
}

function LiftDialog({ device, onClose, reason, rule }: Properties & { readonly onClose: () => void }) {
  const { displayName, name, node } = device;
  const client = useClient();
  const [text, setText] = useState(String(DEFAULT_LIFT_MINUTES));
  const minutes = amountIn(text, "min");
  const isValid = typeof minutes === "number" && minutes >= 0.1 && minutes <= MAX_LIFT_MINUTES;
  const lift = async (): Promise<void> => {
    await client.call(liftBlocks, {
      name,
      node,
      rule,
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
        It is <Named text={reason} />.
      </p>
      <p>
        While the block is lifted, people can operate it, and a rule or thermostat can start it at once. The
        lift is recorded under your name. It does not reset a trip.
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
