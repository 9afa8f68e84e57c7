import { renameDevice } from "@pi-controller/devices/contract";
import { savePending } from "@pi-controller/schema/save-pending";
import { useState } from "preact/hooks";
import { useClient } from "../../context.ts";
import { ConfirmPassword } from "../../forms/fields.tsx";
import { CONFIRMED, FormDialog } from "../../forms/form.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { useSubmission } from "../../forms/submission.tsx";
import { navigate } from "../../route/location.ts";
import { SavedWithProblems } from "../edit/use-device-update.tsx";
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
  const [password, setPassword] = useState("");
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const submission = useSubmission(() => {});
  const needsPassword =
    password !== "" || submission.error?.details.fields?.some(({ field }) => field === "password");
  const finish = (): void => {
    onClose();
    navigate(devicePath(newName.trim()));
  };
  const rename = async (): Promise<void> => {
    const request = { name, newName: newName.trim(), node, ...(password !== "" && { password }) };
    const renamed = await savePending((field) =>
      client.call(renameDevice, { ...request, ...field }, CONFIRMED),
    );
    store.include(renamed);
    if (renamed.warnings === undefined) finish();
    else setWarnings(renamed.warnings);
  };
  if (warnings.length > 0)
    return <SavedWithProblems title="Renamed, with warnings" problems={warnings} onClose={finish} />;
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
      {needsPassword && <ConfirmPassword value={password} onInput={setPassword} autoFocus />}
    </FormDialog>
  );
}
