import "./workloads.css";
import type { Pod, Workload } from "@pi-controller/workloads/contract";
import { ClusterBadge } from "../clusters/cluster-state.tsx";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Ago } from "../components/time.tsx";
import { useMay } from "../context.ts";

/** A pod with what is needed to find it. */
export type LocatedPod = Pod & Pick<Workload, "cluster" | "namespace">;

export function podsOf(workloads: readonly Workload[]): readonly LocatedPod[] {
  return workloads.flatMap(({ cluster, namespace, pods }) =>
    pods.map((pod) => ({ ...pod, cluster, namespace })),
  );
}

interface Properties {
  readonly pods: readonly LocatedPod[];
  readonly onShowLog: (pod: LocatedPod) => void;
}

export function PodTable({ pods, onShowLog }: Properties) {
  const may = useMay();
  const clusters = new Set(pods.map(({ cluster }) => cluster));
  return (
    <ListTable
      label="Pods"
      rows={pods}
      keyOf={({ cluster, name }) => `${cluster}/${name}`}
      empty={<p>There are no pods.</p>}
      columns={[
        { label: "Pod", cell: ({ name }) => name },
        {
          label: "Status",
          cell: ({ health, reason, status }) => (
            <>
              <ClusterBadge state={health} text={status} />
              <Reason text={reason} />
            </>
          ),
        },
        {
          label: "Node",
          cell: ({ cluster, nodeName }) => `${nodeName ?? "none"}${clusters.size > 1 ? ` (${cluster})` : ""}`,
        },
        { label: "Restarts", cell: ({ restarts }) => restarts },
        { label: "Created", cell: ({ createdAt }) => <Ago timestamp={createdAt} /> },
      ]}
      actions={(pod) =>
        may("get", "pod-logs", pod.cluster) &&
        pod.nodeName !== null && <Button text="Log" of={pod.name} onClick={() => onShowLog(pod)} />
      }
    />
  );
}

/** The explanation below a badge. Renders nothing without `text`. */
export function Reason({ text }: { readonly text: string | null | undefined }) {
  return text ? <small class="reason">{text}</small> : null;
}
