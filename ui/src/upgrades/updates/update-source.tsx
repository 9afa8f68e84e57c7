import * as contract from "@pi-controller/upgrades/contract";
import { Field, MultilineField } from "../../forms/fields.tsx";
import { filledIn } from "../../forms/filled-in.ts";
import { resourceOf } from "../../resources/resource.ts";

/** The daily check for releases, with its address and key. @param onSaved called when it has been turned on or changed */
export function updateSource(onSaved: () => void) {
  return resourceOf({
    noun: "release source",
    contract,
    get: contract.getUpdates,
    save: contract.enableUpdates,
    remove: contract.disableUpdates,
    words: { add: "Turn on…", edit: "Change the source…", remove: "Turn off" },
    draftOf: (status?: contract.UpdateStatus) => ({
      address: (status?.enabled && status.address) || "",
      releaseKey: "",
    }),
    useForm({ draft, field, row }) {
      const isEnabled = row?.enabled === true;
      // While it is off, the address is that of the installed release.
      const defaultAddress = isEnabled ? null : (row?.address ?? null);
      const source = filledIn({ address: draft.address.trim(), releaseKey: draft.releaseKey.trim() });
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
      return {
        title: "Check for new releases every day",
        manual: "guides/updates#new-releases",
        action: isEnabled ? "Save" : "Turn on",
        submit: (send) => send(contract.enableUpdates, source).then(onSaved),
        fields: (
          <>
            <p>
              One node downloads a small signed file from {defaultAddress ?? "the release address"}. It sends
              nothing about your mesh, and nothing is installed until you confirm.
            </p>
            {isEnabled && (
              <p>
                An empty field goes back to the installed release’s address or key. If you use another key,
                enter it again.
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
          </>
        ),
      };
    },
    useRemoval: () => ({
      title: "Stop checking for new releases?",
      fields: <p>The address and the key are forgotten.</p>,
    }),
  });
}
