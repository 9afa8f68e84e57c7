import { getInstallation, installCommand, SSH_UPGRADE_KIND } from "@pi-controller/provisioning/contract";
import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { CopyField } from "../components/copy-field.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Section } from "../components/panel.tsx";
import { useMay } from "../context.ts";
import { shownName } from "../format/names.ts";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useChangeKey, useLatestOperation } from "../operations/use-operation.ts";
import { useLoaded, useNodes, useSession } from "../session/session-context.ts";
import { InstallDialog } from "./install-dialog.tsx";

/** Lists the nodes whose version cannot talk to this one, with the command that upgrades them. */
export function NodesLeftPanel({ ids }: { readonly ids: readonly string[] }) {
  const may = useMay();
  const nodes = useNodes().filter(({ id }) => ids.includes(id));
  return (
    <Section
      title="Nodes left to upgrade"
      lead="They keep running, but cannot talk to this version. Run the command on each, or have this node run it over SSH."
      manual="guides/updates#nodes-that-cannot-talk-to-the-new-version"
    >
      <div class="stack">
        {may("create", "join-tokens") && <Command />}
        {nodes.map((node) => (
          <NodeLeft key={node.id} node={node} />
        ))}
      </div>
    </Section>
  );
}

function Command() {
  // The command pins a certificate, which may be renewed as soon as another node is back.
  const changeKey = useChangeKey();
  const loaded = useLoaded((client, call) => client.call(getInstallation, {}, call), [changeKey]);
  return (
    <LoadedContent loaded={loaded}>
      {(page) => (
        <CopyField label="Command" text={installCommand(page, page.upgradeToken)} autoFocus={false} />
      )}
    </LoadedContent>
  );
}

function NodeLeft({ node }: { readonly node: NodeView }) {
  const { lost } = useSession();
  const may = useMay();
  const [isOpen, setOpen] = useState(false);
  const latest = useLatestOperation(node.id);
  const isRunning = latest.value !== null && latest.value.endedAt === null;
  return (
    <div role="group" aria-label={shownName(node)}>
      <div class="section-head">
        <p>
          <b>{shownName(node)}</b> runs {node.version}
        </p>
        {may("update", "nodes", node.id) && may("create", "upgrades") && !isRunning && (
          <Button text="Upgrade over SSH…" disabled={lost.value} onClick={() => setOpen(true)} />
        )}
      </div>
      {latest.value?.kind === SSH_UPGRADE_KIND && <LatestOperation latest={latest} />}
      {isOpen && <InstallDialog node={node} onStarted={latest.replace} onClose={() => setOpen(false)} />}
    </div>
  );
}
