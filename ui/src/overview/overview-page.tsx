import { PageHelp } from "../components/page-help.tsx";
import { ReservedHeight } from "../components/reserved-height.tsx";
import "./overview.css";
import { rulesAllow } from "@pi-controller/schema";
import { useEffect } from "preact/hooks";
import { lazyPage } from "../components/pages.tsx";
import { usePrincipal } from "../context.ts";
import { Parts } from "../features/parts.tsx";
import { NeedsAttention } from "../problems/needs-attention.tsx";
import { query, redirect } from "../route/location.ts";

const FirstKitPrompt = lazyPage(
  async () => (await import("../backups/first-kit-prompt.tsx")).FirstKitPrompt,
  null,
);

/** The home page: what needs attention, then the sections that features add. */
export function OverviewPage() {
  useNodeListBookmarks();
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

/** Bookmarks from 0.1.0 have the node list's filters on the home page. */
function useNodeListBookmarks(): void {
  const parameters = query.value;
  useEffect(() => {
    if (["q", "state", "sort"].some((name) => parameters.has(name))) redirect(`nodes?${parameters}`);
  }, [parameters]);
}

function NothingToShow() {
  return (
    <p class="empty">
      Your role includes neither devices nor nodes. The menu has the pages that you can open.
    </p>
  );
}
