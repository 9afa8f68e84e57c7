import { PageHelp } from "../components/page-help.tsx";
import { UserName } from "../components/user-name.tsx";
import "./clusters.css";
import {
  type ClusterChange,
  type ClusterView,
  clusterKubeconfig,
  deleteCluster,
  getCluster,
  kubeconfigWarning,
} from "@pi-controller/clusters/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { MeshError } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { BackLink } from "../components/pages.tsx";
import { Facts, Panel } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay, usePinRights } from "../context.ts";
import { Checkbox } from "../forms/fields.tsx";
import { saveText } from "../forms/files.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useChangeKey, useLatestOperation } from "../operations/use-operation.ts";
import { redirect } from "../route/location.ts";
import { type Loaded, useLoaded } from "../session/session-context.ts";
import { QuotasPanel } from "../workloads/quotas-panel.tsx";
import { ServiceOffersPanel } from "../workloads/service-offers-panel.tsx";
import { WorkloadsPanel } from "../workloads/workloads-panel.tsx";
import { DetachButton } from "./adoption.tsx";
import { AddNodesDialog, RemovalDialog, TemplateRolloutDialog, UpgradeDialog } from "./change-dialog.tsx";
import { ClusterPinsPanel } from "./cluster-pins-panel.tsx";
import { ClusterState } from "./cluster-state.tsx";
import { RotateTokensButton } from "./lock-out.tsx";
import { NodesPanel } from "./nodes-panel.tsx";
import { RecoveryNotice } from "./recovery-notice.tsx";
import { UsagePanel } from "./usage-panel.tsx";

/** A cluster's state, current operation and nodes. */
export function ClusterPage({ id }: { readonly id: string }) {
  const changeKey = useChangeKey();
  const loaded = useLoaded((client, call) => client.call(getCluster, { id }, call), [id, changeKey]);
  const latest = useLatestOperation(id, "cluster");
  // The last answer stays after an error, and only a detachment makes an adopted cluster disappear.
  const isDetached =
    loaded.error?.code === "NOT_FOUND" && loaded.value?.id === id && loaded.value.adoption !== undefined;
  useEffect(() => {
    if (isDetached) redirect("clusters");
  }, [isDetached]);
  if (isDetached) return null;
  const isDeleted =
    latest.value?.kind === "clusters.delete" ||
    (loaded.value?.id === id && loaded.value.state === "deleting");
  return (
    <>
      <BackLink href="clusters" text="All clusters" />
      {loaded.error?.code === "NOT_FOUND" ? (
        <>
          <section class="empty">
            <h1>{`Cluster ${id} ${isDeleted ? "was deleted" : "not found"}`}</h1>
          </section>
          <LatestOperation latest={latest} onChange={loaded.reload} />
        </>
      ) : (
        <LoadedContent loaded={loaded}>
          {(cluster) => <Details cluster={cluster} latest={latest} onChange={loaded.reload} />}
        </LoadedContent>
      )}
    </>
  );
}

type Open = "add" | "upgrade" | "template" | "delete" | null;

interface Properties {
  readonly cluster: ClusterView;
  readonly latest: Loaded<OperationView | null>;
  readonly onChange: () => void;
}

function Details({ cluster, latest, onChange }: Properties) {
  const [open, setOpen] = useState<Open>(null);
  const may = useMay();
  const mayWithPins = usePinRights();
  const isAdopted = cluster.adoption !== undefined;
  const mayChange = may("update", "clusters", cluster.id) && !isAdopted;
  const mayDelete = may("delete", "clusters", cluster.id);
  const isBusy = cluster.operation !== null;
  const dialog = {
    onClose: () => setOpen(null),
    onStarted: (change: ClusterChange) => {
      latest.replace(change.operation);
      onChange();
    },
  };
  return (
    <>
      <div class="title">
        <h1>{cluster.id}</h1>
        <ClusterState cluster={cluster} />
        <PageHelp />
        <div class="title-actions">
          {mayChange && (
            <Button text="Add nodes" icon="plus" disabled={isBusy} onClick={() => setOpen("add")} />
          )}
          {mayChange && <Button text="Upgrade" disabled={isBusy} onClick={() => setOpen("upgrade")} />}
          {mayChange && <Button text="Template" disabled={isBusy} onClick={() => setOpen("template")} />}
          {mayChange && <RotateTokensButton cluster={cluster} onStarted={dialog.onStarted} />}
          {mayDelete && isAdopted && <DetachButton cluster={cluster} onStarted={dialog.onStarted} />}
          {mayDelete && !isAdopted && (
            <Button
              text="Delete"
              icon="remove"
              look="danger"
              disabled={isBusy}
              onClick={() => setOpen("delete")}
            />
          )}
        </div>
      </div>
      <p class="muted">{cluster.summary}</p>
      {isAdopted && (
        <p class="muted">
          This cluster is adopted. Upgrade K3s, and add or remove nodes, with your own tools.
        </p>
      )}
      {mayChange && <RecoveryNotice cluster={cluster} onStarted={dialog.onStarted} />}
      <LatestOperation latest={latest} onChange={onChange} isUnhealthy={isUnhealthy(cluster)} />
      <UsagePanel cluster={cluster} />
      <NodesPanel cluster={cluster} onChange={onChange} onStarted={dialog.onStarted} />
      <div class="columns">
        {may("get", "kubeconfigs", cluster.id) && <Access cluster={cluster} />}
        <About cluster={cluster} />
      </div>
      {may("list", "workloads") && hasStarted(cluster) && <WorkloadsPanel cluster={cluster.id} />}
      {may("list", "quotas") && hasStarted(cluster) && <QuotasPanel cluster={cluster.id} />}
      {may("list", "service-offers") && hasStarted(cluster) && <ServiceOffersPanel cluster={cluster.id} />}
      {mayWithPins("list") && hasStarted(cluster) && <ClusterPinsPanel cluster={cluster} />}
      {open === "add" && <AddNodesDialog cluster={cluster} {...dialog} />}
      {open === "upgrade" && <UpgradeDialog cluster={cluster} {...dialog} />}
      {open === "template" && <TemplateRolloutDialog cluster={cluster} {...dialog} />}
      {open === "delete" && (
        <RemovalDialog
          title={`Delete cluster ${cluster.id}?`}
          action="Delete cluster"
          wanted={{ id: cluster.id }}
          change={(client, input, call) => client.call(deleteCluster, input, call)}
          {...dialog}
        >
          <p>
            This removes Kubernetes from{" "}
            {cluster.nodes.length === 1 ? "its node" : `all ${cluster.nodes.length} nodes`}, with all its
            workloads. The nodes stay in the mesh.
          </p>
        </RemovalDialog>
      )}
    </>
  );
}

/** Whether the cluster's Kubernetes API has been started. */
function hasStarted({ state }: ClusterView): boolean {
  return state !== "creating" && state !== "deleting" && state !== "failed";
}

function isUnhealthy({ state }: ClusterView): boolean {
  return state === "degraded" || state === "unreachable" || state === "failed";
}

/** How to reach the cluster with kubectl. */
function Access({ cluster }: { readonly cluster: ClusterView }) {
  const client = useClient();
  const submission = useSubmission();
  const [warning, setWarning] = useState<string>();
  const [hasFailover, setFailover] = useState(false);
  const file = `${cluster.id}.kubeconfig`;
  const download = async (failover: boolean) => {
    const { hostname } = window.location;
    // Unlike the browser, kubectl for Linux cannot resolve mDNS names.
    const via = hostname.endsWith(".local") && navigator.userAgent.includes("Linux") ? undefined : hostname;
    const input = { id: cluster.id, failover };
    // The page may have been opened through a proxy, whose name the nodes do not know.
    const text = await client
      .call(clusterKubeconfig, { ...input, via })
      .catch((error: unknown) =>
        error instanceof MeshError && error.code === "INVALID_ARGUMENT"
          ? client.call(clusterKubeconfig, input)
          : Promise.reject(error),
      );
    saveText(file, text);
    setWarning(kubeconfigWarning(text));
  };
  return (
    <Panel title="Access">
      <p>The kubeconfig file gives full control of the cluster. Keep it as safe as a password.</p>
      {cluster.nodes.filter(({ role }) => role === "server").length > 1 && (
        <Checkbox value={hasFailover} onChange={setFailover}>
          With failover, which needs the mesh’s virtual address. Python’s client cannot use such a file.
        </Checkbox>
      )}
      <Button
        text={submission.busy ? "Downloading…" : "Download kubeconfig"}
        icon="download"
        disabled={submission.busy}
        onClick={() => void submission.run(() => download(hasFailover))}
      />
      <SubmissionError of={submission} />
      {warning !== undefined && <p role="status">{warning}</p>}
      <code class="block">kubectl --kubeconfig {file} get nodes</code>
    </Panel>
  );
}

const DATASTORES: Readonly<Record<string, string>> = {
  etcd: "etcd, on each server",
  sqlite: "SQLite, on the server",
  external: "External, and not backed up",
};

function About({ cluster }: { readonly cluster: ClusterView }) {
  const { apiUrls, asOf, createdAt, createdBy, datastore, disable, network, template, version } = cluster;
  return (
    <Panel title="About" label="About the cluster">
      <Facts
        facts={[
          ["K3s", version],
          [
            "Datastore",
            DATASTORES[cluster.adoption?.hasExternalDatastore ? "external" : datastore] ?? datastore,
          ],
          apiUrls.length > 0 && ["API", apiUrls.map((url) => <div key={url}>{url}</div>)],
          ["Pod network", `${network.podCidr}, ${network.flannelBackend}`],
          !cluster.adoption && ["Network interface", cluster.interface ?? "that of the default route"],
          disable.length > 0 && ["Disabled", disable.join(", ")],
          template !== undefined && ["Template", template.name],
          [
            cluster.adoption ? "Adopted" : "Created",
            <>
              <Ago timestamp={createdAt} /> by <UserName name={createdBy} />
            </>,
          ],
          ["Last checked", <Ago key="asked" timestamp={asOf} />],
        ]}
      />
    </Panel>
  );
}
