import {
  type Renewal,
  removeSignedRecord,
  renewInBatches,
  renewSignatures,
  type SignatureView,
} from "@pi-controller/signatures/contract";
import { countRecords, RENEWAL_WARNING } from "@pi-controller/signatures/contract/texts";
import { List } from "../../components/panel.tsx";
import { useClient } from "../../context.ts";
import { type DialogCallbacks, FormDialog } from "../../forms/form.tsx";

interface RenewProperties {
  readonly records: readonly SignatureView[];
  readonly onDone: (renewal: Renewal) => void;
  readonly onClose: () => void;
}

export function RenewDialog({ records, ...callbacks }: RenewProperties) {
  const client = useClient();
  const ids = records.map(({ id }) => id);
  return (
    <FormDialog
      title={`Renew ${countRecords(records.length)} in your name?`}
      action="Renew"
      busyText="Renewing…"
      onSubmit={() => renewInBatches(ids, (input, call) => client.call(renewSignatures, input, call))}
      {...callbacks}
    >
      <p class="warning">{RENEWAL_WARNING}</p>
      <List
        look="bullets"
        items={records.map(({ description, verified }) =>
          verified ? description : `${description} (unverified: any node could have forged it)`,
        )}
      />
    </FormDialog>
  );
}

export function DeleteDialog({ record, ...callbacks }: DialogCallbacks & { readonly record: SignatureView }) {
  const client = useClient();
  return (
    <FormDialog
      title="Delete this record?"
      action="Delete"
      busyText="Deleting…"
      danger
      onSubmit={() => client.call(removeSignedRecord, { id: record.id })}
      {...callbacks}
    >
      <p>
        <b>{record.description}</b>
      </p>
      <p>
        This deletes what is named above on all nodes, and not just its signature. A setting returns to its
        default.
      </p>
    </FormDialog>
  );
}
