import { listClusters } from "@pi-controller/clusters/contract";
import * as contract from "@pi-controller/workloads/contract";
import { type ServiceOffer, serviceNameSchema } from "@pi-controller/workloads/contract";
import { ClusterBadge } from "../clusters/cluster-state.tsx";
import { type May, useMay } from "../context.ts";
import { asChoices, Field, SelectField } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { NameField } from "../forms/name-field.tsx";
import { resourceOf } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";
import { useLoaded } from "../session/session-context.ts";
import { Reason } from "./pod-table.tsx";

const LOOKS = { working: "healthy", pending: "progressing", failing: "failed", unknown: "unknown" } as const;

const nameOf = ({ namespace, service }: ServiceOffer) => `${namespace}/${service}`;

/** The Services that a cluster offers to others, and those that it is offered. A mesh with one cluster does not show it. */
export function ServiceOffersPanel({ cluster }: { readonly cluster: string }) {
  const clusters = useLoaded((client, call) => client.call(listClusters, {}, call), [cluster]);
  const others = (clusters.value?.items ?? []).map(({ id }) => id).filter((id) => id !== cluster);
  const may = useMay();
  if (others.length === 0 && clusters.error === null) return null;
  return (
    <ResourceList
      resource={offersOf(cluster, others, may)}
      scope={{ cluster }}
      title="Services across clusters"
      label="Offered Services"
      lead="Pods of one cluster can call a Service of another by name."
      empty="No Service is offered from or to this cluster."
      events="workloads.offer."
    />
  );
}

function offersOf(cluster: string, others: readonly string[], may: May) {
  const targets = others.filter((to) => may("update", "service-offers", to));
  return resourceOf({
    noun: "offer",
    contract,
    list: contract.listServiceOffers,
    get: contract.getServiceOffer,
    ...(targets.length > 0 && { save: contract.setServiceOffer }),
    remove: contract.deleteServiceOffer,
    words: { add: "Offer a Service", remove: "Withdraw" },
    draftOf: (_offer?: ServiceOffer) => ({
      namespace: "default",
      service: "",
      to: targets[0] ?? "",
      toNamespace: "",
      toName: "",
      network: "",
    }),
    titleOf: (offer) => `${nameOf(offer)} from ${offer.to}`,
    mayEdit: () => false,
    mayRemove: ({ to }) => may("delete", "service-offers", to),
    columns: [
      { label: "Service", cell: nameOf },
      { label: "From", cell: (offer) => offer.cluster },
      { label: "To", cell: ({ to }) => to },
      { label: "Name there", cell: ({ host }) => <code>{host}</code> },
      {
        label: "Ports",
        cell: ({ ports }) => ports.map(({ port, protocol }) => `${port}/${protocol}`).join(", "),
      },
      {
        label: "State",
        cell: ({ message, state }) => (
          <>
            <ClusterBadge state={LOOKS[state]} text={state} />
            <Reason text={message} />
          </>
        ),
      },
    ],
    useForm({ draft, field }) {
      const [namespace, service] = [draft.namespace.trim(), draft.service.trim()];
      return {
        title: `Offer a Service of ${cluster}`,
        wide: true,
        action: "Offer",
        busyText: "Offering…",
        disabled: namespace === "" || service === "",
        input: filledIn(Object.fromEntries(Object.entries(draft).map(([name, text]) => [name, text.trim()]))),
        fields: (
          <>
            <div class="field-grid">
              <NameField label="Service" schema={serviceNameSchema} autoFocus {...field("service")} />
              <NameField label="Namespace" {...field("namespace")} />
              <SelectField label="To cluster" choices={asChoices(targets)} {...field("to")} />
            </div>
            <p class="muted">The fields below are optional.</p>
            <div class="field-grid">
              <NameField
                label="Name there"
                schema={serviceNameSchema}
                placeholder={service}
                {...field("toName")}
              />
              <NameField label="Namespace there" placeholder={namespace} {...field("toNamespace")} />
              <Field
                label="Network"
                placeholder="automatic"
                hint="A VPN's range, such as 100.64.0.0/10."
                {...field("network")}
              />
            </div>
            <p class="muted">This opens node ports in {cluster}, for the two clusters only.</p>
          </>
        ),
      };
    },
    useRemoval: (offer) => ({
      action: "Withdraw",
      fields: (
        <p>
          Pods in {offer.to} can no longer call <code>{offer.host}</code>. The Service keeps running in{" "}
          {offer.cluster}.
        </p>
      ),
    }),
  });
}
