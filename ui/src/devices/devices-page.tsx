import { Button } from "../components/button.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { lazyPage } from "../components/pages.tsx";
import { useMay } from "../context.ts";
import { query, replaceQuery } from "../route/location.ts";
import { AddFamilyMemberButton } from "./access/add-family-member-button.tsx";
import { AddDeviceButton, useAddDeviceDialog } from "./edit/add-device-button.tsx";
import type { ListedDevice } from "./live/device-store.ts";
import { useDeviceStore } from "./live/use-devices.ts";
import { WithDevices } from "./live/with-devices.tsx";
import { NoDevices } from "./no-devices.tsx";
import { DeviceFilter } from "./tiles/device-filter.tsx";
import { RoomTiles } from "./tiles/room-tiles.tsx";

const DeviceTable = lazyPage(async () => (await import("./device-table.tsx")).DeviceTable);

const UnlistedChanges = lazyPage(
  async () => (await import("./page/pending-change.tsx")).UnlistedChanges,
  null,
);

const views = [
  [null, "Rooms"],
  ["list", "List"],
  ["problems", "Problems"],
] as const;

export function DevicesPage() {
  const hasDevices = (useDeviceStore().devices.value ?? []).length > 0;
  const adding = useAddDeviceDialog();
  const mayDelete = useMay()("delete", "devices");
  return (
    <>
      <div class="title">
        <h1>Devices</h1>
        <PageHelp />
        {hasDevices && (
          <div class="title-actions">
            <AddFamilyMemberButton />
            <AddDeviceButton look="primary" onClick={adding.open} />
          </div>
        )}
      </div>
      <WithDevices>
        {(devices) => (hasDevices ? <DeviceViews devices={devices} /> : <NoDevices onAdd={adding.open} />)}
      </WithDevices>
      {mayDelete && <UnlistedChanges />}
      {adding.dialog}
    </>
  );
}

function DeviceViews({ devices }: { readonly devices: readonly ListedDevice[] }) {
  const [view] = views.find(([name]) => name === query.value.get("view")) ?? views[0];
  return (
    <>
      <div class="button-group" role="group" aria-label="View">
        {views.map(([name, text]) => (
          <Button
            key={text}
            text={text}
            aria-pressed={name === view}
            onClick={() => replaceQuery({ view: name })}
          />
        ))}
      </div>
      {view === "problems" && <Problems devices={devices} />}
      {(view === null || view === "list") && (
        <DeviceFilter devices={devices}>
          {(shown) =>
            view === "list" ? <DeviceTable devices={shown} /> : <RoomTiles devices={shown} heading="h2" />
          }
        </DeviceFilter>
      )}
    </>
  );
}

function Problems({ devices }: { readonly devices: readonly ListedDevice[] }) {
  const store = useDeviceStore();
  const troubled = devices.filter(({ name }) => {
    const { protection, status } = store.stateOf(name);
    return status !== "ok" || protection?.trip !== undefined;
  });
  return troubled.length > 0 ? (
    <DeviceTable devices={troubled} />
  ) : (
    <p class="empty">All devices are working.</p>
  );
}
