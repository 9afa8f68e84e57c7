import "./workloads.css";
import { withDecimalPoint } from "@pi-controller/schema";
import type { Quota } from "@pi-controller/workloads/contract";
import * as contract from "@pi-controller/workloads/contract";
import { Meter } from "../components/measurements.tsx";
import { List } from "../components/panel.tsx";
import { Checkbox, Field } from "../forms/fields.tsx";
import { NameField } from "../forms/name-field.tsx";
import { resourceOf } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";

const labels: ReadonlyMap<string, string> = new Map([
  ["requests.cpu", "CPU requests"],
  ["requests.memory", "Memory requests"],
  ["limits.memory", "Memory limits"],
  ["requests.storage", "Storage"],
  ["pods", "Pods"],
]);

/** @param name a Kubernetes resource name, such as `requests.cpu` */
function resourceLabel(name: string): string {
  return labels.get(name) ?? name;
}

function draftOf(quota: Quota | undefined) {
  const limitOf = (resource: string) => quota?.resources.find(({ name }) => name === resource)?.limit ?? "";
  return {
    namespace: quota?.namespace ?? "",
    createNamespace: false,
    cpu: limitOf("requests.cpu"),
    memory: limitOf("requests.memory"),
    memoryLimit: limitOf("limits.memory"),
    storage: limitOf("requests.storage"),
    // Kubernetes writes 1000 as 1k.
    pods: limitOf("pods").replace(/k$/, "000"),
    defaultCpu: quota?.defaults["requests.cpu"] ?? "",
    defaultMemory: quota?.defaults["requests.memory"] ?? "",
    defaultMemoryLimit: quota?.defaults["limits.memory"] ?? "",
  };
}

const quotas = resourceOf({
  noun: "quota",
  contract,
  list: contract.listQuotas,
  get: contract.getQuota,
  save: contract.setQuota,
  remove: contract.deleteQuota,
  words: { add: "Add quota", remove: "Remove" },
  draftOf,
  titleOf: ({ isManaged, name, namespace }) => `quota ${isManaged ? "" : `${name} `}of ${namespace}`,
  mayEdit: ({ isManaged }) => isManaged,
  mayRemove: ({ isManaged }) => isManaged,
  useRemoval: () => ({ fields: <p>Its pods can then use all of the cluster.</p> }),
  columns: [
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
  ],
  useForm({ draft, field, row: quota }) {
    const { createNamespace, namespace, pods, ...amounts } = draft;
    const filledIn = Object.entries(amounts).flatMap(([name, text]) =>
      text.trim() === "" ? [] : [[name, withDecimalPoint(text)] as const],
    );
    return {
      wide: true,
      disabled: namespace.trim() === "",
      input: {
        ...Object.fromEntries(filledIn),
        namespace: namespace.trim(),
        createNamespace,
        pods: pods.trim() === "" ? undefined : Number(pods),
      },
      fields: (
        <>
          {quota === undefined && (
            <>
              <NameField
                label="Namespace"
                hint="Apps run in the namespace “apps”."
                autoFocus
                {...field("namespace")}
              />
              <Checkbox {...field("createNamespace")}>Create it if it does not exist</Checkbox>
            </>
          )}
          <p class="muted">Totals for all its pods. An empty field means no limit.</p>
          <div class="field-grid">
            <Field label="CPU requests" placeholder="2 or 500m" {...field("cpu")} />
            <Field label="Memory requests" placeholder="2Gi" {...field("memory")} />
            <Field label="Memory limits" placeholder="4Gi" {...field("memoryLimit")} />
            <Field label="Storage" placeholder="20Gi" {...field("storage")} />
            <Field label="Pods" inputMode="numeric" {...field("pods")} />
          </div>
          <p class="muted">Defaults for containers that do not specify their own.</p>
          <div class="field-grid">
            <Field label="Default CPU request" placeholder="50m" {...field("defaultCpu")} />
            <Field label="Default memory request" placeholder="32Mi" {...field("defaultMemory")} />
            <Field label="Default memory limit" placeholder="256Mi" {...field("defaultMemoryLimit")} />
          </div>
        </>
      ),
    };
  },
});

/** The resource quotas of a cluster's namespaces, with their usage. */
export function QuotasPanel({ cluster }: { readonly cluster: string }) {
  return (
    <ResourceList
      resource={quotas}
      scope={{ cluster }}
      title="Resource quotas"
      lead="A quota keeps the pods of one namespace from filling the cluster."
      empty="No namespace has a quota for CPU, memory or pods."
    />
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
