import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { lazyPage } from "../components/pages.tsx";
import { useMay } from "../context.ts";
import type { NodeProperties, UiFeature } from "../features/define-feature.ts";

const LogPanel = lazyPage(async () => (await import("./log-panel.tsx")).LogPanel);
const LogsPage = lazyPage(async () => (await import("./logs-page.tsx")).LogsPage);

/** Starts closed, because an open log polls the node every two seconds. */
function CollapsedLogPanel({ node }: NodeProperties) {
  const [isOpen, setOpen] = useState(false);
  const { id } = node;
  const journalLink = useMay()("get", "journal", id) && (
    <a href={`logs?nodes=${id}`}>Journal and kernel log</a>
  );
  if (isOpen) return <LogPanel node={node} link={journalLink} />;
  return (
    <section class="panel" aria-label="Log">
      <div class="panel-title">
        <h2>Log</h2>
        <Button text="Show log" onClick={() => setOpen(true)} />
      </div>
      {journalLink}
    </section>
  );
}

export const feature: UiFeature = {
  page: {
    title: "Logs",
    manual: "guides/logs",
    area: "mesh",
    isAdministration: true,
    order: 60,
    needs: { verb: "get", resource: "logs" },
    routes: [
      { path: "logs", render: () => <LogsPage section="lines" /> },
      { path: "logs/forwarding", title: "Log forwarding", render: () => <LogsPage section="forwarding" /> },
    ],
  },
  nodePanels: [
    {
      order: 100,
      when: ({ may, node }) => node.kind === "peer" && may("get", "logs", node.id),
      component: CollapsedLogPanel,
    },
  ],
};
