import type { View } from "@pi-controller/views/contract";
import { NoDataYet } from "../components/loaded-content.tsx";
import { lazyPage } from "../components/pages.tsx";
import { useClient, useMay, usePrincipal } from "../context.ts";
import { DevicesSection } from "../devices/devices-section.tsx";
import { useDeviceStore } from "../devices/live/use-devices.ts";
import { WithDevices } from "../devices/live/with-devices.tsx";
import { DeviceTile } from "../devices/tiles/device-tile.tsx";
import { query } from "../route/location.ts";
import { editorPath, HOME_PATH, titleOf, viewPath } from "./layout.ts";
import { useViews } from "./use-views.ts";
import { ViewItems } from "./view-items.tsx";

const ViewEditor = lazyPage(async () => (await import("./edit/view-editor.tsx")).ViewEditor);

/** Home's tiles: the view in the URL, or else the user's own, or else all devices by room. */
export function HomeSection() {
  // The devices must not wait for the views.
  useDeviceStore();
  const { views } = useViews();
  const { userName } = usePrincipal();
  const may = useMay();
  if (views === null) return <NoDataYet />;
  const edited = query.value.get("edit");
  if (edited !== null) return <ViewEditor key={edited} name={edited || null} />;
  const own = views.find(({ users }) => users?.includes(userName) === true);
  const wanted = query.value.get("view");
  const shown = wanted === null ? own : views.find(({ name }) => name === wanted);
  const tab = (view: View | undefined) => (
    <a
      key={view?.name ?? ""}
      href={view === own ? HOME_PATH : viewPath(view?.name ?? "")}
      aria-current={view === shown ? "page" : undefined}
    >
      {view === undefined ? "All devices" : titleOf(view)}
    </a>
  );
  return (
    <>
      {views.length > 0 && (
        <div class="view-bar">
          <nav class="tabs" aria-label="Views">
            {[...new Set([own, ...views, undefined])].map(tab)}
          </nav>
          {shown !== undefined && may("update", "views", shown.name) && may("get", "views", shown.name) && (
            <a class="button" href={editorPath(shown.name)} aria-label={`Edit ${titleOf(shown)}`}>
              Edit
            </a>
          )}
        </div>
      )}
      {shown === undefined ? <DevicesSection /> : <LiveView view={shown} />}
    </>
  );
}

function LiveView({ view }: { readonly view: View }) {
  const client = useClient();
  return (
    <WithDevices withNodes>
      {(devices) => (
        <ViewItems
          view={view}
          devices={devices}
          client={client}
          tile={(device, readOnly) => <DeviceTile device={device} readOnly={readOnly} />}
        />
      )}
    </WithDevices>
  );
}
