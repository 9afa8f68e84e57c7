import { renameDevice } from "@pi-controller/devices/contract";
import { useState } from "preact/hooks";
import { useClient } from "../../context.ts";
import { FormDialog } from "../../forms/form.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { useSubmission } from "../../forms/submission.tsx";
import { navigate } from "../../route/location.ts";
import type { ListedDevice } from "../live/device-store.ts";
import { useDeviceStore } from "../live/use-devices.ts";
import { devicePath } from "../paths.ts";

interface Properties {
  readonly device: ListedDevice;
  readonly onClose: () => void;
}

export function RenameDialog({ device: { displayName, name, node }, onClose }: Properties) {
  const client = useClient();
  const store = useDeviceStore();
  const [taken] = useState(() =>
    (store.devices.value ?? []).map((each) => each.name).filter((each) => each !== name),
  );
  const [newName, setNewName] = useState(name);
  const submission = useSubmission(() => {});
  const rename = async (): Promise<void> => {
    const renamed = await client.call(renameDevice, { name, newName: newName.trim(), node });
    store.include(renamed);
    onClose();
    navigate(devicePath(renamed.name));
  };
  return (
    <FormDialog
      title={`Rename ${displayName}`}
      action="Rename"
      busyText="Renaming…"
      disabled={newName.trim() === name}
      submission={submission}
      onSubmit={rename}
      onClose={onClose}
    >
      <NameField
        label="New name"
        name="newName"
        hint="Its rules, formulas, views, roles, API tokens and history follow."
        code
        autoFocus
        taken={taken}
        value={newName}
        onInput={setNewName}
      />
    </FormDialog>
  );
}
