import { titleOf } from "@pi-controller/device-model";
import { settingDefaults } from "@pi-controller/devices/contract";
import { Fragment } from "preact";
import { useMay } from "../../context.ts";
import { interlocksOf } from "../interlocks.ts";
import type { ListedDevice } from "../live/device-store.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import { devicePath } from "../paths.ts";

/** The outputs that an output is interlocked with. Renders nothing if it has no interlock. */
export function InterlockNote({ device: { name, node, settings } }: { readonly device: ListedDevice }) {
  const devices = useDeviceStore().devices.value ?? [];
  const seesAll = useMay()("watch", "devices");
  if (settings.interlock === undefined) return null;
  const members = interlocksOf(devices, node).get(settings.interlock) ?? [];
  const partners = members.filter((each) => each.name !== name);
  const deadTimeMs = Math.max(
    ...members.map((each) => each.settings.deadTimeMs ?? settingDefaults.deadTimeMs),
  );
  if (partners.length === 0) {
    return (
      <p class="muted">
        {seesAll
          ? `No other output is in its interlock “${settings.interlock}”, so that has no effect yet.`
          : `It is never on together with another output of the interlock “${settings.interlock}”.`}
      </p>
    );
  }
  return (
    <p class="muted">
      Interlock “{settings.interlock}”: never on together with{" "}
      {partners.map((each, index) => (
        <Fragment key={each.name}>
          {index > 0 && ", "}
          <a href={devicePath(each.name)}>{titleOf(each)}</a>
        </Fragment>
      ))}
      .{seesAll && ` The dead time is ${deadTimeMs / 1_000} s.`}
    </p>
  );
}
