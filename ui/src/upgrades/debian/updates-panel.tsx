import type { OperationView } from "@pi-controller/operations/contract";
import {
  checkDebianUpdates,
  countText,
  type DebianUpdateList,
  type NodeUpdatesView,
  updateNotes,
} from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { ListTable } from "../../components/list-table.tsx";
import { LoadedContent, Problem } from "../../components/loaded-content.tsx";
import { NodeName } from "../../components/node-name.tsx";
import { Panel } from "../../components/panel.tsx";
import { Ago } from "../../components/time.tsx";
import { useClient, useMay } from "../../context.ts";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { nodePath } from "../../nodes/paths.ts";
import { type Loaded, useSession } from "../../session/session-context.ts";
import { InstallDialog } from "./install-dialog.tsx";
import { PackagesDialog } from "./packages-dialog.tsx";
import { UpdateWindowSection } from "./update-window.tsx";

interface Properties {
  readonly loaded: Loaded<DebianUpdateList>;
  /** Whether an upgrade of any kind is running. Only one can run at a time. */
  readonly isRunning: boolean;
  readonly onStarted: (operation: OperationView) => void;
}

/** Shows each node's pending updates of Debian, and installs them now or in a weekly window. */
export function DebianUpdatesPanel({ isRunning, loaded, onStarted }: Properties) {
  return (
    <Panel title="Debian’s updates" manual="guides/updates#debians-updates">
      <LoadedContent loaded={loaded}>
        {(list) => (
          <Updates list={list} isRunning={isRunning} onChange={loaded.reload} onStarted={onStarted} />
        )}
      </LoadedContent>
    </Panel>
  );
}

interface UpdatesProperties extends Pick<Properties, "onStarted"> {
  readonly list: DebianUpdateList;
  readonly isRunning: boolean;
  readonly onChange: () => void;
}

function Updates({ list: { items, window }, isRunning, onChange, onStarted }: UpdatesProperties) {
  const client = useClient();
  const { lost } = useSession();
  const mayUpdate = useMay()("create", "upgrades");
  const checking = useSubmission(onChange);
  const [refusals, setRefusals] = useState<string | null>(null);
  const [isInstalling, setInstalling] = useState(false);
  const able = items.filter(({ obstacle }) => obstacle === null);
  const check = async () => {
    const begun = await client.call(checkDebianUpdates, {});
    // A node that cannot begin, for example on a full disk, cannot publish why either.
    const refused = begun.items.filter(({ activity, isAlive }) => isAlive && activity === null);
    setRefusals(
      refused.flatMap(({ name, problem }) => (problem ? `${name}: ${problem.message}.` : [])).join(" ") ||
        null,
    );
  };
  return (
    <>
      <NodeUpdatesTable nodes={items} />
      <SubmissionError of={checking} />
      <Problem text={refusals} />
      {mayUpdate && able.length > 0 && (
        <div class="toolbar">
          <Button
            text="Check now"
            disabled={checking.busy || lost.value}
            onClick={() => void checking.run(check)}
          />
          <Button
            text="Install updates…"
            disabled={isRunning || lost.value}
            onClick={() => setInstalling(true)}
          />
        </div>
      )}
      <UpdateWindowSection window={window} onChange={onChange} />
      {isInstalling && (
        <InstallDialog nodes={able} onStarted={onStarted} onClose={() => setInstalling(false)} />
      )}
    </>
  );
}

function NodeUpdatesTable({ nodes }: { readonly nodes: readonly NodeUpdatesView[] }) {
  const [shown, setShown] = useState<NodeUpdatesView | null>(null);
  const hasDetails = ({ isAlive, keptBack, pending, restartReason, unfinished }: NodeUpdatesView) =>
    isAlive && (pending + keptBack + unfinished > 0 || restartReason !== null);
  const count = (node: NodeUpdatesView, value: number) => (
    <span class="whole-words">{countText(node, value)}</span>
  );
  const details = (node: NodeUpdatesView) =>
    hasDetails(node) && <Button text="Details" onClick={() => setShown(node)} />;
  return (
    <>
      <ListTable
        label="Pending updates"
        rows={nodes}
        keyOf={({ id }) => id}
        columns={[
          {
            label: "Node",
            cell: ({ id, name }) => (
              <a href={nodePath(id)}>
                <NodeName id={id} name={name} />
              </a>
            ),
          },
          { label: "Updates", cell: (node) => count(node, node.pending) },
          {
            label: "Security",
            cell: (node) => (node.security > 0 ? <b>{node.security}</b> : count(node, 0)),
          },
          { label: "Restart", cell: ({ restartReason }) => restartReason !== null && <b>needed</b> },
          { label: "Checked", cell: ({ checkedAt }) => <Ago timestamp={checkedAt} /> },
          {
            label: "Note",
            cell: (node) => {
              const notes = updateNotes(node).join(" ");
              return notes !== "" && <small>{notes}</small>;
            },
          },
        ]}
        actions={nodes.some(hasDetails) ? details : undefined}
      />
      {shown !== null && <PackagesDialog node={shown} onClose={() => setShown(null)} />}
    </>
  );
}
