import { listClusters } from "@pi-controller/clusters/contract";
import { listDeployments } from "@pi-controller/deployments/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedTable } from "../components/list-table.tsx";
import { Section } from "../components/panel.tsx";
import { useMay } from "../context.ts";
import { useLoaded } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { Reason } from "../workloads/pod-table.tsx";
import { DeployDialog } from "./deploy-dialog.tsx";
import { DeploymentBadge, useAppChanges } from "./parts.tsx";
import { deploymentPath } from "./paths.ts";
import { readyText } from "./texts.ts";

export function DeploymentsSection() {
  const mayDeploy = useMay()("create", "deployments");
  const changes = useAppChanges(2);
  const loaded = usePolled(
    async (client, call) => (await client.call(listDeployments, {}, call)).items,
    changes,
  );
  const [isDeploying, setIsDeploying] = useState(false);
  return (
    <Section
      title="Deployments"
      lead="Say how available and how fast an app must be. The mesh works out where it runs and with how many replicas, and keeps it that way."
      actions={
        mayDeploy && <Button text="Deploy" icon="plus" look="primary" onClick={() => setIsDeploying(true)} />
      }
    >
      <LoadedTable
        label="Deployments"
        loaded={loaded}
        keyOf={({ id }) => id}
        empty={<NoDeployments mayDeploy={mayDeploy} />}
        columns={[
          { label: "Name", cell: ({ id }) => <a href={deploymentPath(id)}>{id}</a> },
          {
            label: "State",
            cell: ({ status: { rollout, state, summary } }) => (
              <>
                <DeploymentBadge state={state} />
                {(state !== "Available" || rollout !== "complete") && <Reason text={summary} />}
              </>
            ),
          },
          {
            label: "Replicas ready",
            cell: ({ status }) =>
              readyText(
                status.units.flatMap(({ functions }) => functions),
                status.units,
              ),
          },
          { label: "Clusters", cell: ({ status }) => status.units.map(({ cluster }) => cluster).join(", ") },
          { label: "Package", cell: ({ revision }) => revision && `${revision.package}@${revision.version}` },
        ]}
      />
      {isDeploying && <DeployDialog onClose={() => setIsDeploying(false)} />}
    </Section>
  );
}

function NoDeployments({ mayDeploy }: { readonly mayDeploy: boolean }) {
  const mayListClusters = useMay()("list", "clusters");
  const clusters = useLoaded(async (client, call) =>
    mayListClusters ? (await client.call(listClusters, {}, call)).items : null,
  );
  return (
    <div class="stack">
      <h3>No deployments yet</h3>
      {!mayDeploy && <p>An admin can deploy one.</p>}
      {mayDeploy && clusters.value?.length === 0 && (
        <p>
          Deployments run in a Kubernetes cluster, so first <a href="new-cluster">create a cluster</a>.
        </p>
      )}
      {mayDeploy && (
        <p>
          <a href="images">Upload a container image</a>, or use one from a registry. Then choose Deploy: a
          name, the image and its port are all that an app needs.
        </p>
      )}
    </div>
  );
}
