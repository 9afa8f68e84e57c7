import { capitalized } from "@pi-controller/device-model";
import type { Device } from "@pi-controller/devices/contract";
import { namesIn, withDisplayNames } from "../display-names.ts";
import type { Control } from "../live/use-control.ts";
import type { Note } from "../notes.ts";
import { hasParts, isPartOf } from "../parts.ts";
import { Tile } from "./device-tile.tsx";
import type { LastEventSource } from "./last-event-line.tsx";

interface Properties {
  readonly device: Device;
  /** All that the page may see. */
  readonly devices: readonly Device[];
  readonly control: Control;
  readonly events?: LastEventSource;
}

/** A tile for a page without a session. It leaves out times, which need the mesh's clock and zone. */
export function DetachedTile({ control, device, devices, events }: Properties) {
  const parts = hasParts(device) ? devices.filter((each) => isPartOf(device, each)) : [];
  const renderNote = (note: Note, startsSentence: boolean): string => {
    const names = namesIn(devices);
    const text = note
      .map((part) => (typeof part === "string" ? withDisplayNames(part, names) : ""))
      .join("")
      .replace(/, $/, "");
    return startsSentence ? capitalized(text) : text;
  };
  return (
    <Tile
      device={device}
      state={device.state}
      parts={parts.map((part) => ({ device: part, state: part.state }))}
      control={control}
      events={events}
      isPlain
      renderNote={renderNote}
    />
  );
}
