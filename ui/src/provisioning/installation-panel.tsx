import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useMay } from "../context.ts";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useLatestOperation } from "../operations/use-operation.ts";
import { query } from "../route/location.ts";
import { useSession } from "../session/session-context.ts";
import { InstallDialog } from "./install-dialog.tsx";

/** Installs Pi-Controller on a manually registered machine, and shows the progress. */
export function InstallationPanel({ node }: { readonly node: NodeView }) {
  const { lost } = useSession();
  const may = useMay();
  /** A user who chose Install in the list of found machines gets the dialog immediately. */
  const [isOpen, setOpen] = useState(() => query.value.has("install"));
  const latest = useLatestOperation(node.id);
  const isRunning = latest.value !== null && latest.value.endedAt === null;
  const mayInstall = may("update", "nodes", node.id) && may("create", "join-tokens");
  return (
    <>
      <section class="panel" aria-label="Installation">
        <div class="section-head">
          <p>Pi-Controller is not installed on this machine yet, so there are no metrics.</p>
          {mayInstall && !isRunning && (
            <Button text="Install" look="primary" disabled={lost.value} onClick={() => setOpen(true)} />
          )}
        </div>
      </section>
      <LatestOperation latest={latest} />
      {isOpen && mayInstall && (
        <InstallDialog node={node} onStarted={latest.replace} onClose={() => setOpen(false)} />
      )}
    </>
  );
}
