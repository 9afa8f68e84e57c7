import { PageHelp } from "../components/page-help.tsx";
import { ReservedHeight } from "../components/reserved-height.tsx";
import "./overview.css";
import { rulesAllow } from "@pi-controller/schema";
import { lazyPage } from "../components/pages.tsx";
import { usePrincipal } from "../context.ts";
import { Parts } from "../features/parts.tsx";
import { NeedsAttention } from "../problems/needs-attention.tsx";

const FirstKitPrompt = lazyPage(
  async () => (await import("../backups/first-kit-prompt.tsx")).FirstKitPrompt,
  null,
);

/** The home page: what needs attention, then the sections that features add. */
export function OverviewPage() {
  const { rules } = usePrincipal();
  return (
    <>
      <div class="title">
        <h1>Overview</h1>
        <PageHelp />
        {rulesAllow(rules, { verb: "update", resource: "views", anyName: true }) && (
          <a class="button views-link" href="views">
            Views
          </a>
        )}
      </div>
      <ReservedHeight name="attention">
        <NeedsAttention />
      </ReservedHeight>
      <Parts select={(feature) => feature.overviewSections} properties={{}} fallback={<NothingToShow />} />
      <FirstKitPrompt />
    </>
  );
}

function NothingToShow() {
  return (
    <p class="empty">
      Your role includes neither devices nor nodes. The menu has the pages that you can open.
    </p>
  );
}
