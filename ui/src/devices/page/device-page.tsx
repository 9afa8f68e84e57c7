import { titleOf } from "@pi-controller/device-model";
import { getDevice } from "@pi-controller/devices/contract";
import { useLayoutEffect, useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { PageHelp } from "../../components/page-help.tsx";
import { BackLink } from "../../components/pages.tsx";
import { useMay } from "../../context.ts";
import { WithLatest } from "../../forms/revision.tsx";
import { HistoryChart } from "../../history/history-chart.tsx";
import { navigate, redirect } from "../../route/location.ts";
import { Alarms } from "../../rules/alarms.tsx";
import { DeviceRules } from "../../rules/device-rules.tsx";
import { useDisplayNames, useNameOf } from "../../session/session-context.ts";
import { DeviceDialog } from "../edit/device-dialog.tsx";
import type { ListedDevice } from "../live/device-store.ts";
import { WithDevices } from "../live/with-devices.tsx";
import { DEVICES_PATH, devicePath } from "../paths.ts";
import { kindNames } from "../texts.ts";
import { useFavourites } from "../tiles/favourites.ts";
import { isWired } from "../wiring/connection.ts";
import { CalibrationDialog } from "./calibration-dialog.tsx";
import { CorrectDayDialog } from "./correct-day-dialog.tsx";
import { DeleteDialog } from "./delete-dialog.tsx";
import { PartsSection } from "./parts-section.tsx";
import { PendingChange } from "./pending-change.tsx";
import { ProtectionPanel } from "./protection-panel.tsx";
import { RenameDialog } from "./rename-dialog.tsx";
import { ReportPanel } from "./report-panel.tsx";
import { SchedulePanel } from "./schedule-panel.tsx";
import { SetCountDialog } from "./set-count-dialog.tsx";
import { SettingsPanel, WiringPanel } from "./setup-panels.tsx";
import { StatePanel } from "./state-panel.tsx";
import "./page.css";

/** Maps each name that this tab has shown to its device's identity, which a rename keeps. It is outside the component, which a change of rights remounts. */
const shown = new Map<string, string>();

function identityOf({ name, topicName = name }: ListedDevice): string {
  return topicName;
}

export function DevicePage({ name }: { readonly name: string }) {
  // Its dialog has to outlast the old name.
  const [renamed, setRenamed] = useState<ListedDevice | null>(null);
  const named = useDisplayNames();
  return (
    <>
      <BackLink href={DEVICES_PATH} text="All devices" />
      <WithDevices>
        {(devices) => {
          const device = devices.find((each) => each.name === name);
          if (device === undefined) return <NotFound name={name} devices={devices} />;
          shown.set(name, identityOf(device));
          return <DeviceDetails device={named(device)} onRename={() => setRenamed(device)} />;
        }}
      </WithDevices>
      {renamed !== null && <RenameDialog device={renamed} onClose={() => setRenamed(null)} />}
    </>
  );
}

/** Follows a device that was renamed while its page was open. */
function NotFound({ devices, name }: { readonly devices: readonly ListedDevice[]; readonly name: string }) {
  const newName = devices.find((each) => identityOf(each) === shown.get(name))?.name;
  useLayoutEffect(() => {
    if (newName !== undefined) redirect(devicePath(newName));
  }, [newName]);
  if (newName !== undefined) return null;
  return (
    <section class="empty">
      <h1>Device not found</h1>
      <p>
        There is no device <code>{name}</code>, or you don’t have access to it.
      </p>
    </section>
  );
}

function DeviceDetails({
  device,
  onRename,
}: {
  readonly device: ListedDevice;
  readonly onRename: () => void;
}) {
  const { name, room, kind, definedByRule } = device;
  const may = useMay();
  const isKnown = kind in kindNames;
  const mayEdit = isKnown && definedByRule === undefined && may("update", "devices", name);
  const [favourites, toggleFavourite] = useFavourites();
  const [open, setOpen] = useState<"edit" | "calibrate" | "count" | "correct" | "delete" | null>(null);
  const [corrections, setCorrections] = useState(0);
  const close = () => setOpen(null);
  return (
    <>
      <div class="title">
        <h1>{titleOf(device)}</h1>
        {room !== undefined && <span class="muted device-room-name">{room}</span>}
        <PageHelp />
        <div class="title-actions">
          <Button
            text="Favourite"
            title="Show it first in this browser"
            aria-pressed={favourites.includes(name)}
            onClick={() => toggleFavourite(name)}
          />
          {mayEdit && <Button text="Edit" icon="pencil" onClick={() => setOpen("edit")} />}
          {mayEdit && kind === "sensor" && device.formula === undefined && (
            <Button text="Calibrate" onClick={() => setOpen("calibrate")} />
          )}
          {mayEdit && kind === "counter" && <Button text="Set count" onClick={() => setOpen("count")} />}
          {mayEdit && device.meter !== undefined && (
            <Button text="Correct a day" onClick={() => setOpen("correct")} />
          )}
        </div>
      </div>
      <Alarms alarms={device.alarms} />
      <DuplicatesWarning device={device} />
      <PendingChange
        device={device}
        onCancelled={() => device.pending?.change === "rename" && navigate(DEVICES_PATH)}
      />
      <StatePanel device={device} />
      <ProtectionPanel device={device} />
      <PartsSection device={device} />
      {definedByRule !== undefined && kind !== "sequence" && <RuleNotice rule={definedByRule} />}
      <SchedulePanel device={device} />
      {kind === "sequence" && <DeviceRules device={device} />}
      <HistoryChart key={corrections} device={device} />
      {kind !== "sequence" && <DeviceRules device={device} />}
      {!isKnown && (
        <p class="notice">
          This kind of device is newer than this page, which cannot show or edit its settings.
        </p>
      )}
      {isKnown && (mayEdit || may("list", "nodes")) && (
        <div class="columns">
          <SettingsPanel device={device} />
          {isWired(device.settings) && <WiringPanel device={device} />}
          {device.settings.source === "api" && <ReportPanel device={device} />}
        </div>
      )}
      {definedByRule === undefined && may("delete", "devices", name) && (
        <div class="actions">
          {mayEdit && may("create", "devices") && <Button text="Rename" onClick={onRename} />}
          <Button text="Delete" icon="remove" look="danger" onClick={() => setOpen("delete")} />
        </div>
      )}
      {(open === "edit" || open === "calibrate") && (
        <WithLatest
          load={(client, call) => client.callWithRevision(getDevice, { name }, call)}
          onClose={close}
        >
          {(latest, revision) =>
            open === "edit" ? (
              <DeviceDialog device={latest} revision={revision} onClose={close} />
            ) : (
              <CalibrationDialog device={latest} revision={revision} onClose={close} />
            )
          }
        </WithLatest>
      )}
      {open === "count" && <SetCountDialog device={device} onClose={close} />}
      {open === "correct" && (
        <CorrectDayDialog
          device={device}
          onCorrected={() => setCorrections(corrections + 1)}
          onClose={close}
        />
      )}
      {open === "delete" && <DeleteDialog device={device} onClose={close} />}
    </>
  );
}

function RuleNotice({ rule }: { readonly rule: string }) {
  const mayListRules = useMay()("list", "rules");
  return (
    <p class="notice">
      The rule <code>{rule}</code> defines this thermostat. To change its settings or delete it, go to{" "}
      {mayListRules ? <a href="rules">the rules</a> : "the rules"}.
    </p>
  );
}

function DuplicatesWarning({ device: { duplicates = [], nodeName } }: { readonly device: ListedDevice }) {
  const nameOf = useNameOf();
  if (duplicates.length === 0) return null;
  return (
    <p class="warning">
      This is the device on {nodeName}. One with the same name was added on{" "}
      {duplicates.map(nameOf).join(" and ")} while the nodes could not reach each other. Delete one, and add
      it again under another name.
    </p>
  );
}
