import type { GpioQuotaView } from "@pi-controller/pins/contract";
import { getPinQuota, listPinQuotas, removePinQuota, setPinQuota } from "@pi-controller/pins/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { LoadedTable } from "../../components/list-table.tsx";
import { Meter } from "../../components/measurements.tsx";
import { Section } from "../../components/panel.tsx";
import { useClient, useMay } from "../../context.ts";
import { Field, useDraft } from "../../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../../forms/form.tsx";
import { NameField } from "../../forms/name-field.tsx";
import { useRevisedSave, WithLatest } from "../../forms/revision.tsx";
import { useLoaded, useSession } from "../../session/session-context.ts";
import { emptyQuota, quotaDraft, quotaFields, quotaOf, quotaUse } from "./quota-fields.ts";

/** Each namespace's quota and usage. */
export function QuotasSection() {
  const client = useClient();
  const may = useMay();
  const loaded = useLoaded(async (peer, call) => (await peer.call(listPinQuotas, {}, call)).items);
  const [editing, setEditing] = useState<GpioQuotaView | "new" | null>(null);
  const [removing, setRemoving] = useState<GpioQuotaView | null>(null);
  const form = (quota: GpioQuotaView | "new", revision: string | null) => (
    <QuotaDialog quota={quota} revision={revision} onDone={loaded.reload} onClose={() => setEditing(null)} />
  );
  return (
    <Section
      title="Quotas"
      lead="How much each namespace can reserve in the whole mesh. While nodes are disconnected from each other, a namespace can briefly exceed its quota."
      actions={
        may("create", "gpio-quotas") && (
          <Button text="New quota" icon="plus" look="primary" onClick={() => setEditing("new")} />
        )
      }
    >
      <LoadedTable
        label="Quotas"
        loaded={loaded}
        keyOf={({ namespace }) => namespace}
        empty={<p>No quotas yet: all namespaces are unlimited.</p>}
        columns={[
          { label: "Namespace", cell: ({ namespace }) => <b>{namespace}</b> },
          ...quotaFields.map(([field, label, unit]) => ({
            label,
            cell: (quota: GpioQuotaView) => {
              const { text, ratio } = quotaUse(quota, field, unit);
              return (
                <span class="value">
                  {text}
                  {ratio !== null && <Meter ratio={ratio} />}
                </span>
              );
            },
          })),
        ]}
        actions={(quota) => (
          <>
            {may("create", "gpio-quotas") && (
              <Button text="Change" of={`quota of ${quota.namespace}`} onClick={() => setEditing(quota)} />
            )}
            {may("delete", "gpio-quotas") && (
              <Button
                text="Remove"
                of={`quota of ${quota.namespace}`}
                look="danger"
                onClick={() => setRemoving(quota)}
              />
            )}
          </>
        )}
      />
      {editing === "new" && form("new", null)}
      {editing !== null && editing !== "new" && (
        <WithLatest
          load={(peer, call) => peer.callWithRevision(getPinQuota, { namespace: editing.namespace }, call)}
          onClose={() => setEditing(null)}
        >
          {form}
        </WithLatest>
      )}
      {removing !== null && (
        <FormDialog
          title={`Remove quota of ${removing.namespace}?`}
          action="Remove quota"
          busyText="Removing…"
          danger
          onSubmit={() => client.call(removePinQuota, { namespace: removing.namespace })}
          onDone={loaded.reload}
          onClose={() => setRemoving(null)}
        >
          <p>{removing.namespace} can then reserve any number of free pins and devices.</p>
        </FormDialog>
      )}
    </Section>
  );
}

interface DialogProperties extends DialogCallbacks {
  readonly quota: GpioQuotaView | "new";
  readonly revision: string | null;
}

function QuotaDialog({ quota, revision, ...dialog }: DialogProperties) {
  const { client } = useSession();
  const revised = useRevisedSave(revision);
  const [draft, field] = useDraft(quota === "new" ? emptyQuota : quotaDraft(quota));
  return (
    <FormDialog
      title={quota === "new" ? "New quota" : `Change quota of ${quota.namespace}`}
      action="Save"
      busyText="Saving…"
      onSubmit={() => revised((options) => client.call(setPinQuota, quotaOf(draft), options))}
      {...dialog}
    >
      {quota === "new" && (
        <NameField
          label="Namespace"
          {...field("namespace")}
          autoFocus
          code
          placeholder="garden"
          hint="Replaces the quota of this namespace, if it has one."
        />
      )}
      <p class="hint">Leave a field empty for no limit. Existing reservations are kept.</p>
      {quotaFields.map(([name, label, unit]) => (
        <Field
          key={name}
          label={`${label}${unit === "" ? "" : `, in${unit}`}`}
          {...field(name)}
          inputMode="numeric"
          placeholder="no limit"
        />
      ))}
    </FormDialog>
  );
}
