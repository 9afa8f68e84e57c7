import { AddNodeButton } from "../add-node/add-node-button.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { lazyPage } from "../components/pages.tsx";
import { useMay, usePrincipal } from "../context.ts";
import { usePassiveDeviceStore } from "../devices/live/use-devices.ts";
import { maySeeDevices } from "../devices/rights.ts";
import { useOffline } from "../offline/loader.ts";
import { NeedsAttention } from "../problems/needs-attention.tsx";
import { useSession } from "../session/session-context.ts";
import { OverviewPanels } from "./overview-panels.tsx";

// These parts need schemas, for which the picture should not wait.
const LatestEvents = lazyPage(async () => (await import("./latest-events.tsx")).LatestEvents, null);
const AppsOverview = lazyPage(
  async () => (await import("../apps/compose/overview-section.tsx")).AppsOverview,
  null,
);

/** The mesh at a glance: a picture of its nodes, and what they are doing. */
export function OverviewPage() {
  const may = useMay();
  const { rules } = usePrincipal();
  const session = useSession();
  // Passive, because following the devices would cost every node something.
  useOffline(session, usePassiveDeviceStore(), maySeeDevices({ rules }) && session.refreshes.value > 0);
  return (
    <>
      <div class="title">
        <h1>Overview</h1>
        <PageHelp />
        <AddNodeButton look="primary" />
      </div>
      <OverviewPanels
        problems={<NeedsAttention />}
        events={may("list", "events") && <LatestEvents />}
        apps={may("list", "apps") && <AppsOverview />}
      />
    </>
  );
}
