import { usePassiveDeviceStore } from "../devices/live/use-devices.ts";
import { maySeeDevices } from "../devices/rights.ts";
import { useOffline } from "../offline/loader.ts";
import "./overview.css";
import { listClusters } from "@pi-controller/client/routes";
import type { ClusterView } from "@pi-controller/clusters/contract";
import { AddNodeButton } from "../add-node/add-node-button.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { lazyPage } from "../components/pages.tsx";
import { mayWithPins, useMay, usePrincipal } from "../context.ts";
import { useRecentOperations } from "../operations/use-operation.ts";
import { NeedsAttention } from "../problems/needs-attention.tsx";
import { useChanges, useSession } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { MeshPicture } from "./mesh-picture.tsx";
import { ClustersSummary, OperationsSummary } from "./summaries.tsx";

// These parts need schemas, for which the picture should not wait.
const HeldPins = lazyPage(async () => (await import("./held-pins.tsx")).HeldPins, null);
const LatestEvents = lazyPage(async () => (await import("./latest-events.tsx")).LatestEvents, null);
const AppsOverview = lazyPage(
  async () => (await import("../apps/compose/overview-section.tsx")).AppsOverview,
  null,
);

const MAX_OPERATIONS = 20;
/** Events report most changes. */
const POLL_EVERY_REFRESHES = 8;

/** The mesh at a glance: a picture of its nodes, and what they are doing. */
export function OverviewPage() {
  const may = useMay();
  const { rules } = usePrincipal();
  const session = useSession();
  // Passive, because following the devices would cost every node something.
  useOffline(session, usePassiveDeviceStore(), maySeeDevices({ rules }) && session.refreshes.value > 0);
  const operations = useRecentOperations(MAX_OPERATIONS);
  const clusters = usePolled<readonly ClusterView[]>(
    async (client, call) =>
      may("list", "clusters") ? (await client.call(listClusters, {}, call)).items : [],
    useChanges(({ type }) => /^(operation|kubernetes|cluster)\./.test(type), POLL_EVERY_REFRESHES),
  );
  return (
    <>
      <div class="title">
        <h1>Overview</h1>
        <PageHelp />
        <AddNodeButton look="primary" />
      </div>
      <div class="overview">
        <div class="overview-problems">
          <NeedsAttention />
        </div>
        <div class="overview-main">
          {may("list", "nodes") && (
            <MeshPicture clusters={clusters.value ?? []} operations={operations.value ?? []} />
          )}
          {may("list", "events") && <LatestEvents />}
        </div>
        <div class="overview-side">
          {may("list", "operations") && <OperationsSummary loaded={operations} />}
          {may("list", "clusters") && <ClustersSummary loaded={clusters} />}
          {mayWithPins(rules, "list") && <HeldPins />}
          {may("list", "apps") && <AppsOverview />}
        </div>
      </div>
    </>
  );
}
