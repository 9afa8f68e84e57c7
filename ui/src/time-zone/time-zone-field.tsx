import type { ComponentProps } from "preact";
import { SelectField } from "../forms/fields.tsx";

type Properties = Omit<ComponentProps<typeof SelectField<string>>, "choices" | "label">;

/** A choice of all time zones. */
export function TimeZoneField(field: Properties) {
  // Browsers list only one name for each zone, and not all of them list UTC. Chrome has no list before version 99.
  const zones = new Set(["UTC", ...[field.value, ...(Intl.supportedValuesOf?.("timeZone") ?? [])].sort()]);
  return (
    <SelectField {...field} label="Time zone" choices={[...zones].map((zone) => [zone, zone] as const)} />
  );
}
