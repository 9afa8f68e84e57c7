import { rulesAllow } from "@pi-controller/schema";
import { PageHelp } from "../components/page-help.tsx";
import { lazyPage } from "../components/pages.tsx";
import { ReservedHeight } from "../components/reserved-height.tsx";
import { useMay, usePrincipal } from "../context.ts";
import { NeedsAttention } from "../problems/needs-attention.tsx";
import { HomeSection } from "./home-section.tsx";

const AppsOverview = lazyPage(
  async () => (await import("../apps/compose/overview-section.tsx")).AppsOverview,
  null,
);
const StartPrompt = lazyPage(async () => (await import("./start-prompt.tsx")).StartPrompt, null);

/** What needs attention, the devices' tiles, and the apps. */
export function HomePage() {
  const { rules } = usePrincipal();
  const may = useMay();
  return (
    <>
      <div class="title">
        <h1>Home</h1>
        <PageHelp />
        <div class="home-actions">
          <StartPrompt />
          {rulesAllow(rules, { verb: "update", resource: "views", anyName: true }) && (
            <a class="button" href="views">
              Views
            </a>
          )}
        </div>
      </div>
      <ReservedHeight>
        <NeedsAttention />
      </ReservedHeight>
      <HomeSection />
      {may("list", "apps") && <AppsOverview />}
    </>
  );
}
