import { hexByte, type NodeGpio } from "@pi-controller/pins/contract";
import type { Chip, SourceField } from "@pi-controller/sensors/contract";
import { SelectField } from "../../forms/fields.tsx";
import { onChip, type Values } from "./draft.ts";
import { OptionFields } from "./option-fields.tsx";
import type { Option } from "./options.ts";

interface Properties {
  readonly chips: readonly Chip[];
  readonly chip: Chip;
  readonly pins: NodeGpio | null;
  readonly values: Values;
  readonly onChange: (changed: Values) => void;
}

/** A sensor's chip, and the settings of that chip other than its pin. */
export function SensorFields({ chips, chip, pins, values, onChange }: Properties) {
  const chooseChip = (id: string): void => {
    // A scan cannot tell chips with the same address apart, so correcting its guess keeps the address.
    const fits = chips.find((each) => each.id === id)?.addresses.includes(Number(values.address));
    onChange({ ...onChip({ chip: id }), ...(fits && { bus: values.bus, address: values.address }) });
  };
  return (
    <>
      <SelectField
        label="Chip"
        name="chip"
        hint={`${chip.summary}.`}
        value={chip.id}
        choices={chips.map(({ id, title }) => [id, title])}
        onChange={chooseChip}
      />
      <OptionFields options={chipOptions(chip, pins)} values={values} onChange={onChange} />
    </>
  );
}

function chipOptions(
  { fields, defaults, addresses, connection }: Chip,
  pins: NodeGpio | null,
): readonly Option[] {
  const active = connection === "i2c" ? pins?.i2cBuses : pins?.spiDevices;
  const looks: Readonly<Record<SourceField, Omit<Option, "setting" | "fallback"> | null>> = {
    gpio: null,
    bus: {
      label: "Bus",
      ...(active?.length === 0 && { hint: `No ${connection.toUpperCase()} bus is enabled on this node.` }),
    },
    address: { label: "Address", choices: addresses.map((address) => [String(address), hexByte(address)]) },
    chipSelect: { label: "Chip select" },
    serial: { label: "Sensor ID", hint: "Wire it up, and look for sensors to fill this in." },
    shuntOhms: { label: "Shunt resistor", unit: "Ω" },
    referenceVolts: { label: "Reference voltage", unit: "V" },
  };
  return fields.flatMap((setting) => {
    const look = looks[setting];
    return look === null ? [] : [{ ...look, setting, fallback: String(defaults[setting] ?? "") }];
  });
}
