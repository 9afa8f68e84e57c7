import { acquireLock, type Grant, lockNameSchema } from "@pi-controller/locks/contract";
import { useClient } from "../context.ts";
import { useDraft } from "../forms/fields.tsx";
import { FormDialog } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";

/** The longest lease. The page does not renew it, because browsers suspend tabs. */
const TTL_MS = 300_000;

interface Properties {
  readonly onDone: (grant: Grant) => void;
  readonly onClose: () => void;
}

export function TakeLockDialog(callbacks: Properties) {
  const client = useClient();
  const [{ name }, field] = useDraft({ name: "" });
  return (
    <FormDialog
      {...callbacks}
      title="Take a lock"
      manual="guides/locks"
      action="Take"
      busyText="Taking…"
      disabled={name.trim() === ""}
      onSubmit={() => client.call(acquireLock, { name: name.trim(), ttlMs: TTL_MS })}
    >
      <NameField label="Name" schema={lockNameSchema} autoFocus {...field("name")} />
      <p>Programs that need this lock then wait for five minutes, or until you release it in this tab.</p>
    </FormDialog>
  );
}
