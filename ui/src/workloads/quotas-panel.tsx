import "./workloads.css";
import { deleteQuota, listQuotas, type Quota } from "@pi-controller/workloads/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedTable } from "../components/list-table.tsx";
import { Meter } from "../components/measurements.tsx";
import { List, Section } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { FormDialog } from "../forms/form.tsx";
import { useChanges } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { QuotaDialog, resourceLabel } from "./quota-dialog.tsx";

const POLL_EVERY_REFRESHES = 5;

type Open =
  { readonly kind: "set"; readonly quota?: Quota } | { readonly kind: "remove"; readonly quota: Quota };

/** The resource quotas of a cluster's namespaces, with their usage. */
export function QuotasPanel({ cluster }: { readonly cluster: string }) {
  const client = useClient();
  const may = useMay();
  const changes = useChanges(() => false, POLL_EVERY_REFRESHES);
  const loaded = usePolled(
    async (peer, call) => (await peer.call(listQuotas, { cluster }, call)).items,
    changes,
    [cluster],
  );
  const [open, setOpen] = useState<Open | null>(null);
  const dialog = { onDone: loaded.reload, onClose: () => setOpen(null) };
  const maySet = may("update", "quotas", cluster);
  return (
    <Section
      title="Resource quotas"
      lead="A quota keeps the pods of one namespace from filling the cluster."
      actions={maySet && <Button text="Add quota" icon="plus" onClick={() => setOpen({ kind: "set" })} />}
    >
      <LoadedTable
        label="Resource quotas"
        loaded={loaded}
        keyOf={({ name, namespace }) => `${namespace}/${name}`}
        empty={<p>No namespace has a quota for CPU, memory or pods.</p>}
        columns={[
          {
            label: "Namespace",
            cell: ({ isManaged, name, namespace }) => (isManaged ? namespace : `${namespace} (${name})`),
          },
          { label: "Usage", cell: (quota) => <Usage quota={quota} /> },
          {
            label: "Default per container",
            cell: ({ defaults }) => (
              <List
                look="plain"
                items={Object.entries(defaults).map(([name, amount]) => `${resourceLabel(name)}: ${amount}`)}
              />
            ),
          },
        ]}
        actions={(quota) =>
          quota.isManaged && (
            <>
              {maySet && (
                <Button
                  text="Edit"
                  of={`quota of ${quota.namespace}`}
                  onClick={() => setOpen({ kind: "set", quota })}
                />
              )}
              {may("delete", "quotas", cluster) && (
                <Button
                  text="Remove"
                  of={`quota of ${quota.namespace}`}
                  onClick={() => setOpen({ kind: "remove", quota })}
                />
              )}
            </>
          )
        }
      />
      {open?.kind === "set" && <QuotaDialog cluster={cluster} quota={open.quota} {...dialog} />}
      {open?.kind === "remove" && (
        <FormDialog
          title={`Remove the quota of ${open.quota.namespace}?`}
          action="Remove quota"
          busyText="Removing…"
          danger
          onSubmit={() => client.call(deleteQuota, { cluster, namespace: open.quota.namespace })}
          {...dialog}
        >
          <p>Its pods can then use all of the cluster.</p>
        </FormDialog>
      )}
    </Section>
  );
}

function Usage({ quota }: { readonly quota: Quota }) {
  return (
    <ul class="plain quota-usage">
      {quota.resources.map(({ limit, name, ratio, used }) => (
        <li key={name}>
          {resourceLabel(name)}: {used ?? "unknown"} of {limit}
          <Meter ratio={ratio} />
        </li>
      ))}
    </ul>
  );
}
