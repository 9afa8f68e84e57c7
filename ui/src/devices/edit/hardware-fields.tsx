import { membershipStateLabels, readGpio } from "@pi-controller/schema";
import { Problem } from "../../components/loaded-content.tsx";
import { useMay } from "../../context.ts";
import { compareText, shownName } from "../../format/names.ts";
import { Field, SelectField } from "../../forms/fields.tsx";
import { useNodes } from "../../session/session-context.ts";
import { ConnectionFields } from "./connection-fields.tsx";
import { FoundSensors } from "./found-sensors.tsx";
import { SensorFields } from "./sensor-fields.tsx";
import type { DeviceDraft } from "./use-device-draft.ts";

interface Properties {
  readonly draft: DeviceDraft;
}

/** The node, and the chip or pin on it. */
export function HardwareFields({ draft }: Properties) {
  const { node, chip, values, change } = draft;
  const { pins, chips, problem } = draft.hardware;
  const mayScan = useMay()("create", "sensors");
  const nodes = useNodes()
    .filter(({ kind }) => kind === "peer")
    .map(
      (each) =>
        [
          each.id,
          `${shownName(each)}${each.membership.state === "alive" ? "" : ` (${membershipStateLabels[each.membership.state]})`}`,
        ] as const,
    )
    .sort(([, one], [, other]) => compareText(one, other));
  const oneWireGpio = chip?.connection === "1-wire" && values.gpio ? readGpio(values.gpio) : undefined;
  return (
    <>
      {nodes.length > 0 && (
        <SelectField label="Node" name="node" choices={nodes} value={node} onChange={draft.setNode} />
      )}
      {draft.hasWiring && <Problem text={problem ?? pins?.problem} />}
      <ConnectionFields draft={draft} />
      {chip !== undefined && mayScan && (
        <FoundSensors key={node} node={node} oneWireGpio={oneWireGpio} values={values} onChange={change} />
      )}
      {chip !== undefined && (
        <SensorFields chips={chips} chip={chip} pins={pins} values={values} onChange={change} />
      )}
      {draft.needsPin && <PinField draft={draft} />}
    </>
  );
}

function PinField({ draft: { pinChoice, values, change } }: Properties) {
  const choose = (gpio: string) => change({ gpio });
  if (pinChoice === null)
    return (
      <Field label="GPIO number" name="gpio" inputMode="numeric" value={values.gpio ?? ""} onInput={choose} />
    );
  return (
    <SelectField
      label="Pin"
      name="gpio"
      hint="Only free pins are offered."
      problem={
        pinChoice.choices.length === 0 ? "This node has no free pin for this kind of device." : undefined
      }
      choices={pinChoice.choices}
      value={pinChoice.value}
      onChange={choose}
    />
  );
}
