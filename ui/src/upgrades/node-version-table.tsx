import { type NodeVersionView, sharePackage, type UpgradeList } from "@pi-controller/upgrades/contract";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { NodeName } from "../components/node-name.tsx";
import { useClient, useMay } from "../context.ts";
import type { Submission } from "../forms/submission.tsx";
import { nodePath } from "../nodes/paths.ts";
import { useSession } from "../session/session-context.ts";
import { newerVersionFor, SIMULATED_NOTE, sharableNodes } from "./package-versions.ts";

interface Properties {
  readonly list: UpgradeList;
  /** Runs a request to share a version. The caller shows its error. */
  readonly sharing: Submission;
}

/** Each node's version, with a button to package it for nodes that run an older one. */
export function NodeVersionTable({ list, sharing }: Properties) {
  const client = useClient();
  const { lost } = useSession();
  const mayUpgrade = useMay()("create", "upgrades");
  const sharable = mayUpgrade && list.sharing?.state !== "running" ? sharableNodes(list) : [];
  const share = ({ id }: NodeVersionView) => void sharing.run(() => client.call(sharePackage, { id }));
  const shareButton = (node: NodeVersionView) =>
    sharable.includes(node) && (
      <Button
        text={`Share ${node.version}`}
        disabled={sharing.busy || lost.value}
        onClick={() => share(node)}
      />
    );
  return (
    <ListTable
      label="Node versions"
      rows={list.items}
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
        { label: "Version", cell: ({ version }) => version ?? "unknown" },
        {
          label: "Note",
          cell: (node) => {
            const note = noteOn(node, list);
            return note !== null && <small>{note}</small>;
          },
        },
      ]}
      actions={sharable.length === 0 ? undefined : shareButton}
    />
  );
}

function noteOn(node: NodeVersionView, list: UpgradeList): string | null {
  if (node.obstacle !== null) return node.obstacle;
  if (node.simulated) return SIMULATED_NOTE;
  if (!node.isAlive) return "Down";
  const newer = newerVersionFor(node, list);
  return newer === undefined ? null : `Can be upgraded to ${newer}`;
}
