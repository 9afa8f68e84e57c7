import { listClusters } from "@pi-controller/clusters/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Facts, Panel } from "../components/panel.tsx";
import { useMay } from "../context.ts";
import type { NodeProperties } from "../features/define-feature.ts";
import { navigate } from "../route/location.ts";
import { useChanges, useLoaded } from "../session/session-context.ts";
import { ClusterBadge } from "./cluster-state.tsx";
import { CordonButton, DrainDialog } from "./maintenance.tsx";
import { clusterPath } from "./paths.ts";

const POLL_EVERY_REFRESHES = 5;

/** A node's place in its cluster, and the buttons for maintenance. Renders nothing for a node that is in no cluster. */
export function NodeClusterPanel({ node: { id } }: NodeProperties) {
  const may = useMay();
  const [isDraining, setIsDraining] = useState(false);
  const changes = useChanges(({ type }) => type.startsWith("operation."), POLL_EVERY_REFRESHES);
  const { reload, value } = useLoaded((client, call) => client.call(listClusters, {}, call), [changes]);
  const cluster = value?.items.find(({ nodes }) => nodes.some(({ node }) => node === id));
  const member = cluster?.nodes.find(({ node }) => node === id);
  if (cluster === undefined || member === undefined) return null;
  return (
    <Panel title="Cluster">
      <Facts
        facts={[
          [
            "Cluster",
            <a key="link" href={clusterPath(cluster.id)}>
              {cluster.id}
            </a>,
          ],
          ["Role", member.role],
          ["State", <ClusterBadge key="state" state={member.state} />],
        ]}
      />
      {member.state === "cordoned" && (
        <p class="muted">It gets no new pods until you uncordon it, even after a restart.</p>
      )}
      {may("update", "clusters", cluster.id) && (
        <div class="toolbar">
          <CordonButton cluster={cluster.id} node={member} onDone={reload} />
          <Button text="Drain" disabled={cluster.operation !== null} onClick={() => setIsDraining(true)} />
        </div>
      )}
      {isDraining && (
        <DrainDialog
          cluster={cluster.id}
          node={member}
          onStarted={() => navigate(clusterPath(cluster.id))}
          onClose={() => setIsDraining(false)}
        />
      )}
    </Panel>
  );
}
