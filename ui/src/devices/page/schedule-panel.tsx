import { capitalized } from "@pi-controller/device-model";
import { scheduleDays } from "@pi-controller/devices/contract";
import { Facts, Panel } from "../../components/panel.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { valueText } from "../texts.ts";

/** A thermostat's switch points, day by day. Renders nothing for a device without a schedule. */
export function SchedulePanel({ device: { channels, settings } }: { readonly device: ListedDevice }) {
  const [channel] = channels;
  if (settings.schedule === undefined || channel === undefined) return null;
  const points = [...settings.schedule].sort((one, other) => one.at.localeCompare(other.at));
  const textOf = (day: (typeof scheduleDays)[number]): string =>
    points
      .filter(({ days }) => days?.includes(day) ?? true)
      .map(({ at, target }) => `${target === "off" ? "Off" : valueText(channel, target)} from ${at}`)
      .join(", ") || "No change";
  return (
    <Panel title="Schedule">
      <Facts
        facts={
          points.every(({ days }) => days === undefined)
            ? [["Every day", textOf("mon")]]
            : scheduleDays.map((day) => [capitalized(day), textOf(day)])
        }
      />
      <p class="hint">Times are in the mesh’s time zone.</p>
    </Panel>
  );
}
