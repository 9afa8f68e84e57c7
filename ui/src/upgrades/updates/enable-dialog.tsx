import { enableUpdates, type UpdateStatus } from "@pi-controller/upgrades/contract";
import { useClient } from "../../context.ts";
import { Field, MultilineField, useDraft } from "../../forms/fields.tsx";
import { CONFIRMED, type DialogCallbacks, PasswordDialog } from "../../forms/form.tsx";
import { useRevisedSave } from "../../forms/revision.tsx";

interface Properties extends DialogCallbacks {
  /** The address in use, or else that of the installed release, if this node has one. */
  readonly address: UpdateStatus["address"];
  readonly isEnabled: boolean;
  readonly revision: string | null;
}

/** Turns the daily check on, or replaces its address and key. */
export function EnableDialog({ address, isEnabled, revision, ...dialog }: Properties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const defaultAddress = isEnabled ? null : address;
  const [draft, field] = useDraft({ address: isEnabled ? (address ?? "") : "", releaseKey: "" });
  const enable = (password: string) => {
    const source = {
      address: draft.address.trim() || undefined,
      releaseKey: draft.releaseKey.trim() || undefined,
    };
    return revised((options) =>
      client.call(enableUpdates, { ...source, password }, { ...CONFIRMED, ...options }),
    );
  };
  const fields = (
    <>
      <Field
        label="Release address"
        hint="The web folder that has the release’s install.sh."
        placeholder={defaultAddress ?? ""}
        {...field("address")}
      />
      <MultilineField
        label="Public key"
        hint="The text of pi-controller-root.asc. Whoever holds its private key can offer software to your nodes, so get it from a source that you trust."
        {...field("releaseKey")}
      />
    </>
  );
  return (
    <PasswordDialog
      title="Check for new releases every day"
      manual="guides/updates#new-releases"
      action={isEnabled ? "Save" : "Turn on"}
      busyText="Saving…"
      onSubmit={enable}
      {...dialog}
    >
      <p>
        One node downloads a small signed file from {defaultAddress ?? "the release address"}. It sends
        nothing about your mesh, and nothing is installed until you confirm.
      </p>
      {isEnabled && (
        <p>
          An empty field goes back to the installed release’s address or key. If you use another key, enter it
          again.
        </p>
      )}
      {defaultAddress === null ? (
        fields
      ) : (
        <details>
          <summary>Use another address or key</summary>
          {fields}
        </details>
      )}
    </PasswordDialog>
  );
}
