import "./overview.css";
import { listClusters } from "@pi-controller/client/routes";
import type { ClusterView } from "@pi-controller/clusters/contract";
import type { ComponentChildren } from "preact";
import { lazyPage } from "../components/pages.tsx";
import { useMay, usePinRights } from "../context.ts";
import { useRecentOperations } from "../operations/use-operation.ts";
import { useChanges } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { MeshPicture } from "./mesh-picture.tsx";
import { ClustersSummary, OperationsSummary } from "./summaries.tsx";

// It needs schemas, for which the picture should not wait.
const HeldPins = lazyPage(async () => (await import("./held-pins.tsx")).HeldPins, null);

const MAX_OPERATIONS = 20;
/** Events report most changes. */
const POLL_EVERY_REFRESHES = 8;

/** The panels that need a login on the node that is asked. */
interface Properties {
  readonly problems?: ComponentChildren;
  readonly events?: ComponentChildren;
  readonly apps?: ComponentChildren;
}

/** The picture of the nodes, and beside it what they are doing. */
export function OverviewPanels({ apps, events, problems }: Properties) {
  const may = useMay();
  const mayWithPins = usePinRights();
  const operations = useRecentOperations(MAX_OPERATIONS);
  const clusters = usePolled<readonly ClusterView[]>(
    async (client, call) =>
      may("list", "clusters") ? (await client.call(listClusters, {}, call)).items : [],
    useChanges(({ type }) => /^(operation|kubernetes|cluster)\./.test(type), POLL_EVERY_REFRESHES),
  );
  return (
    <div class="overview">
      {problems}
      <div class="overview-main">
        {may("list", "nodes") && (
          <MeshPicture clusters={clusters.value ?? []} operations={operations.value ?? []} />
        )}
        {events}
      </div>
      <div class="overview-side">
        {may("list", "operations") && <OperationsSummary loaded={operations} />}
        {may("list", "clusters") && <ClustersSummary loaded={clusters} />}
        {mayWithPins("list") && <HeldPins />}
        {apps}
      </div>
    </div>
  );
}
