import { AttentionItem } from "../overview/attention-item.tsx";
import { useDeviceStore } from "./live/use-devices.ts";
import { WithDevices } from "./live/with-devices.tsx";
import { NoDevices } from "./no-devices.tsx";
import { DEVICES_PATH, devicePath } from "./paths.ts";
import { DeviceFilter } from "./tiles/device-filter.tsx";
import { RoomTiles } from "./tiles/room-tiles.tsx";

export function DevicesSection() {
  return (
    <section class="devices-section" aria-label="Devices">
      <h2>Devices</h2>
      <WithDevices>
        {(devices) =>
          devices.length === 0 ? (
            <NoDevices />
          ) : (
            <DeviceFilter devices={devices}>
              {(shown) => <RoomTiles devices={shown} heading="h3" />}
            </DeviceFilter>
          )
        }
      </WithDevices>
    </section>
  );
}

/** More failures than this share one item, so that they do not push the devices off the screen. */
const MAX_SINGLE_ITEMS = 3;

/** Devices that have failed or have the same name. Those of a node that is down are covered by the node's item. */
export function DeviceAttention() {
  const store = useDeviceStore();
  const devices = store.devices.value ?? [];
  const failed = devices.filter(({ name }) => store.stateOf(name).status === "failed");
  const link = (name: string) => ({ href: devicePath(name), text: "Open" });
  return (
    <>
      {failed.length > MAX_SINGLE_ITEMS ? (
        <AttentionItem
          severity="warning"
          title={`${failed.length} devices have failed`}
          link={{ href: `${DEVICES_PATH}?view=problems`, text: "Show them" }}
        />
      ) : (
        failed.map(({ name, displayName }) => (
          <AttentionItem key={name} severity="warning" title={`${displayName} has failed`} link={link(name)}>
            {store.stateOf(name).problem}
          </AttentionItem>
        ))
      )}
      {devices
        .filter(({ duplicates = [] }) => duplicates.length > 0)
        .map(({ name }) => (
          <AttentionItem
            key={name}
            severity="warning"
            title={`Several nodes have a device named ${name}`}
            link={link(name)}
          />
        ))}
    </>
  );
}
