import * as contract from "@pi-controller/pins/contract";
import { Meter } from "../../components/measurements.tsx";
import { labelOf } from "../../resources/labels.ts";
import type { Resource } from "../../resources/resource.ts";
import { ResourceList } from "../../resources/sections.tsx";

const LIMITS = ["pins", "pwm", "i2cDevices", "spiDevices", "powerMilliwatts"] as const;

const quotas: Resource<contract.GpioQuotaView> = {
  noun: "quota",
  contract,
  list: contract.listPinQuotas,
  get: contract.getPinQuota,
  save: contract.setPinQuota,
  remove: contract.removePinQuota,
  words: { add: "New quota", edit: "Change", remove: "Remove" },
  titleOf: ({ namespace }) => `quota of ${namespace}`,
  fields: {
    namespace: { placeholder: "garden", hint: "Its existing reservations are kept." },
    ...Object.fromEntries(LIMITS.map((limit) => [limit, { placeholder: "no limit" }])),
  },
  columns: [
    { label: "Namespace", cell: ({ namespace }) => <b>{namespace}</b> },
    ...LIMITS.map((limit) => ({
      label: labelOf(limit),
      cell: (quota: contract.GpioQuotaView) => <Usage used={quota.used[limit]} limit={quota[limit]} />,
    })),
  ],
  useRemoval: ({ namespace }) => ({
    fields: <p>{namespace} can then reserve any number of free pins and devices.</p>,
  }),
};

/** Each namespace's quota and usage. */
export function QuotasSection() {
  return (
    <ResourceList
      resource={quotas}
      title="Quotas"
      lead="How much each namespace can reserve in the whole mesh. While nodes are disconnected from each other, a namespace can briefly exceed its quota."
      empty="No quotas yet: all namespaces are unlimited."
    />
  );
}

function Usage({ limit, used }: { readonly limit: number | undefined; readonly used: number }) {
  return (
    <span class="value">
      {limit === undefined ? `${used}, no limit` : `${used} of ${limit}`}
      {limit !== undefined && <Meter ratio={limit === 0 ? 1 : used / limit} />}
    </span>
  );
}
