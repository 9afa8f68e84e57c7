import { listWorkloads } from "@pi-controller/workloads/contract";
import { useState } from "preact/hooks";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Panel } from "../components/panel.tsx";
import { usePolled } from "../session/use-polled.ts";
import { PodLogDialog } from "../workloads/pod-log-dialog.tsx";
import { type LocatedPod, PodTable, podsOf } from "../workloads/pod-table.tsx";
import { useAppChanges, Warnings } from "./parts.tsx";

/** A deployment's pods in all clusters, with their logs. */
export function PodsPanel({ id }: { readonly id: string }) {
  const changes = useAppChanges(3);
  // The operator puts this label on everything that it creates for a deployment.
  const query = { namespace: "apps", labels: `apps.pi-controller.io/runtime=${id}` };
  const loaded = usePolled((client, call) => client.call(listWorkloads, query, call), changes, [id]);
  const [logOf, setLogOf] = useState<LocatedPod | null>(null);
  return (
    <Panel title="Pods">
      <LoadedContent loaded={loaded}>
        {({ items, unreachable }) => (
          <>
            <Warnings
              texts={unreachable.map(({ message }) => `${message}, so this list may be incomplete.`)}
            />
            <PodTable pods={podsOf(items)} onShowLog={setLogOf} />
          </>
        )}
      </LoadedContent>
      {logOf !== null && <PodLogDialog pod={logOf} onClose={() => setLogOf(null)} />}
    </Panel>
  );
}
