import { withDecimalPoint } from "@pi-controller/schema";
import { type Quota, setQuota } from "@pi-controller/workloads/contract";
import { useClient } from "../context.ts";
import { Checkbox, Field, useDraft } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { NameField } from "../forms/name-field.tsx";

const labels: ReadonlyMap<string, string> = new Map([
  ["requests.cpu", "CPU requests"],
  ["requests.memory", "Memory requests"],
  ["limits.memory", "Memory limits"],
  ["requests.storage", "Storage"],
  ["pods", "Pods"],
]);

/** @param name a Kubernetes resource name, such as `requests.cpu` */
export function resourceLabel(name: string): string {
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

interface Properties extends DialogCallbacks {
  readonly cluster: string;
  /** Undefined for a new one. */
  readonly quota: Quota | undefined;
}

export function QuotaDialog({ cluster, quota, ...dialog }: Properties) {
  const client = useClient();
  const [draft, field] = useDraft(() => draftOf(quota));
  const submit = () => {
    const { createNamespace, namespace, pods, ...amounts } = draft;
    const filledIn = Object.entries(amounts).flatMap(([name, text]) =>
      text.trim() === "" ? [] : [[name, withDecimalPoint(text)] as const],
    );
    return client.call(setQuota, {
      ...Object.fromEntries(filledIn),
      cluster,
      namespace: namespace.trim(),
      createNamespace,
      pods: pods.trim() === "" ? undefined : Number(pods),
    });
  };
  return (
    <FormDialog
      {...dialog}
      title={quota === undefined ? "Add quota" : `Quota of ${quota.namespace}`}
      wide
      action="Save"
      busyText="Saving…"
      disabled={draft.namespace.trim() === ""}
      onSubmit={submit}
    >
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
    </FormDialog>
  );
}
