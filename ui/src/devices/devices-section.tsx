import { useAddDeviceDialog } from "./edit/add-device-button.tsx";
import { WithDevices } from "./live/with-devices.tsx";
import { NoDevices } from "./no-devices.tsx";
import { DeviceFilter } from "./tiles/device-filter.tsx";
import { RoomTiles } from "./tiles/room-tiles.tsx";

export function DevicesSection() {
  const adding = useAddDeviceDialog();
  return (
    <section class="devices-section" aria-label="Devices">
      <h2 class="visually-hidden">Devices</h2>
      <WithDevices>
        {(devices) =>
          devices.length === 0 ? (
            <NoDevices onAdd={adding.open} />
          ) : (
            <DeviceFilter devices={devices}>
              {(shown) => <RoomTiles devices={shown} heading="h3" />}
            </DeviceFilter>
          )
        }
      </WithDevices>
      {adding.dialog}
    </section>
  );
}
