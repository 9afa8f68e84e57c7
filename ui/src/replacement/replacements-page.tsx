import { listBackups } from "@pi-controller/backups/contract";
import { listReplacements } from "@pi-controller/nodes/contract";
import { useState } from "preact/hooks";
import { LostNodesPanel } from "../backups/lost-nodes-panel.tsx";
import { Button } from "../components/button.tsx";
import { HelpLink } from "../components/help-link.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Panel } from "../components/panel.tsx";
import { shownName } from "../format/names.ts";
import { CONFIRMED } from "../forms/form.tsx";
import { query } from "../route/location.ts";
import { useChanges, useNodes } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { ReplaceDialog } from "./replace-dialog.tsx";
import { ReplacementPanel } from "./replacement-panel.tsx";

/** The nodes that are down, revoked or lost in a restore, and the replacements that have begun. `?node=ID` opens the dialog for one. */
export function ReplacementsPage() {
  const members = useNodes().filter(({ kind }) => kind === "peer");
  const changes = useChanges(({ type }) => /^(operation|cluster\.node)\./.test(type), 1);
  const loaded = usePolled(
    (client, call) => client.call(listReplacements, {}, { ...call, ...CONFIRMED }),
    changes,
  );
  // Its error is not shown: a user who may not list backups could not replace a lost node either.
  const backups = usePolled((client, call) => client.call(listBackups, {}, call), changes);
  const [chosen, setChosen] = useState(query.value.get("node"));
  return (
    <>
      <div class="title">
        <h1>Replace a node</h1>
        <HelpLink manual="recipes/replace-a-card" />
      </div>
      <LoadedContent loaded={loaded}>
        {({ items }) => {
          const down = members.filter(
            ({ id, membership }) => membership.state !== "alive" && !items.some(({ node }) => node === id),
          );
          const earlier = items.find(({ node }) => node === chosen);
          const name = earlier?.name ?? members.filter(({ id }) => id === chosen).map(shownName)[0];
          return (
            <div class="stack">
              {down.length + items.length + (backups.value?.lostNodes.length ?? 0) === 0 && (
                <p class="empty">No node is down or revoked.</p>
              )}
              {backups.value && <LostNodesPanel list={backups.value} onChange={backups.reload} />}
              {down.map((node) => (
                <Panel key={node.id} title={shownName(node)}>
                  <p>It is down. If it will not come back, a new node can take over from it.</p>
                  <div class="actions">
                    <Button text="Replace" onClick={() => setChosen(node.id)} />
                  </div>
                </Panel>
              ))}
              {items.map((each) => (
                <ReplacementPanel
                  key={each.node}
                  replacement={each}
                  onReplace={() => setChosen(each.node)}
                  onChange={loaded.reload}
                />
              ))}
              {chosen !== null && name !== undefined && earlier?.state !== "done" && (
                <ReplaceDialog
                  oldNode={chosen}
                  name={name}
                  earlier={earlier}
                  onDone={loaded.reload}
                  onClose={() => setChosen(null)}
                />
              )}
            </div>
          );
        }}
      </LoadedContent>
    </>
  );
}
