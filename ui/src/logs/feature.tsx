import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { lazyPage } from "../components/pages.tsx";
import type { NodeProperties, UiFeature } from "../features/define-feature.ts";

const LogPanel = lazyPage(async () => (await import("./log-panel.tsx")).LogPanel);

/** Starts closed, because an open log polls the node every two seconds. */
function CollapsedLogPanel({ node }: NodeProperties) {
  const [isOpen, setOpen] = useState(false);
  if (isOpen) return <LogPanel node={node} />;
  return (
    <section class="panel" aria-label="Log">
      <div class="panel-title">
        <h2>Log</h2>
        <Button text="Show log" onClick={() => setOpen(true)} />
      </div>
    </section>
  );
}

export const feature: UiFeature = {
  nodePanels: [
    {
      order: 100,
      when: ({ may, node }) => node.kind === "peer" && may("get", "logs", node.id),
      component: CollapsedLogPanel,
    },
  ],
};
