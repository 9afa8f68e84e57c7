import { titleOf } from "@pi-controller/device-model";
import { ListTable } from "../components/list-table.tsx";
import { NodeName } from "../components/node-name.tsx";
import type { ListedDevice } from "./live/device-store.ts";
import { useDeviceStore } from "./live/use-devices.ts";
import { surpriseOf } from "./notes.ts";
import { devicePath } from "./paths.ts";
import { byRoom } from "./rooms.ts";
import { summaryOf } from "./summary.ts";
import { kindNames } from "./texts.ts";
import { StateNote } from "./tiles/state-note.tsx";
import { connectionText } from "./wiring/connection.ts";

/** Devices with their nodes and wiring. */
export function DeviceTable({ devices }: { readonly devices: readonly ListedDevice[] }) {
  return (
    <div class="panel">
      <ListTable
        label="Devices"
        rows={byRoom(devices).flatMap((room) => room.devices)}
        keyOf={({ name }) => name}
        columns={[
          { label: "Name", cell: (device) => <a href={devicePath(device.name)}>{titleOf(device)}</a> },
          { label: "State", cell: (device) => <StateCell device={device} /> },
          { label: "Room", cell: ({ room }) => room },
          { label: "Kind", cell: ({ kind }) => kindNames[kind] },
          { label: "Node", cell: ({ node, nodeName }) => <NodeName id={node} name={nodeName} /> },
          { label: "Wiring", cell: ({ settings }) => connectionText(settings) },
        ]}
      />
    </div>
  );
}

function StateCell({ device }: { readonly device: ListedDevice }) {
  const state = useDeviceStore().stateOf(device.name);
  const { look, qualifier, text } = summaryOf(device, state);
  return (
    <span class={`device-${look}`}>
      <b style={{ color: "var(--trouble)" }}>{text}</b> {qualifier}{" "}
      <small>
        <StateNote note={surpriseOf(device.kind, state)} />
      </small>
    </span>
  );
}
