import type { Device } from "@pi-controller/devices/contract";
import type { Rule } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useControlThrough } from "../devices/live/use-control.ts";
import { foldParts } from "../devices/parts.ts";
import { byRoom, hasWideTile } from "../devices/rooms.ts";
import { DetachedTile } from "../devices/tiles/detached-tile.tsx";
import { browserClock } from "../time/page-clock.ts";
import type { Failover } from "./failover.ts";
import { ageText, type Snapshot } from "./snapshot.ts";

/** The last values, where their live tiles will be. They have no controls, so there is no tap to send later. */
export function OldTiles({ snapshot: { currentAtMs, rooms } }: { readonly snapshot: Snapshot }) {
  const age = ageText(currentAtMs, browserClock.now());
  return (
    <section class="device-rooms" aria-label="Old values">
      {rooms.map(({ name, tiles }) => (
        <Room
          key={name ?? ""}
          name={name}
          isAlone={rooms.length === 1}
          wide={tiles.map(({ isWide }) => isWide)}
        >
          {tiles.map(({ displayName, isWide, symbol, text }, index) => (
            <li key={index} class={`device-tile device-old ${isWide ? "device-wide" : ""}`}>
              <span class="device-name">{displayName}</span>
              <span class="device-icon">
                <svg class="icon" viewBox="0 0 16 16" aria-hidden="true" focusable="false">
                  <path d={symbol} />
                </svg>
              </span>
              <div class="device-text">
                <p>
                  was <span class="device-value">{text}</span>
                </p>
                <p class="device-note">{age}</p>
              </div>
            </li>
          ))}
        </Room>
      ))}
    </section>
  );
}

interface LiveProperties {
  readonly devices: readonly Device[];
  readonly rules: readonly Rule[];
  readonly failover: Failover;
}

export function LiveTiles(shared: LiveProperties) {
  const rooms = byRoom(foldParts(shared.devices));
  return (
    <div class="device-rooms">
      {rooms.map((room) => (
        <Room
          key={room.name ?? ""}
          name={room.name}
          isAlone={rooms.length === 1}
          wide={room.devices.map(hasWideTile)}
        >
          {room.devices.map((device) => (
            <LiveTile key={device.name} device={device} {...shared} />
          ))}
        </Room>
      ))}
    </div>
  );
}

function LiveTile({ device, devices, failover, rules }: LiveProperties & { readonly device: Device }) {
  const control = useControlThrough(failover, device, rules);
  return <DetachedTile device={device} devices={devices} control={control} />;
}

interface RoomProperties {
  readonly name: string | undefined;
  readonly isAlone: boolean;
  /** For each tile, whether it takes two columns. */
  readonly wide: readonly boolean[];
  readonly children: ComponentChildren;
}

function Room({ children, isAlone, name, wide }: RoomProperties) {
  return (
    <div class="device-room" style={{ "--tiles": String(wide.length + wide.filter(Boolean).length) }}>
      {(name !== undefined || !isAlone) && <h2>{name ?? "Other devices"}</h2>}
      <ul class="device-grid">{children}</ul>
    </div>
  );
}
