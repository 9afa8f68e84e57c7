import { parseInput } from "@pi-controller/schema";
import {
  deletePackages,
  listUpgrades,
  type NodeVersionView,
  sharePackage,
  UPGRADE_SUBJECT,
  type UpgradeList,
  uploadPackage,
} from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Panel } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { formatBytes } from "../format/quantity.ts";
import { FieldFrame } from "../forms/fields.tsx";
import { UploadDialog } from "../forms/files.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { nodePath } from "../nodes/paths.ts";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useChangeKey, useLatestOperation } from "../operations/use-operation.ts";
import { useLoaded, useSession } from "../session/session-context.ts";
import {
  newerVersionFor,
  type PackageVersion,
  packageVersionsOf,
  SIMULATED_NOTE,
  sharableNodes,
} from "./package-versions.ts";
import { SystemsPanel } from "./systems-panel.tsx";
import { type UpgradeCallbacks, UpgradeDialog } from "./upgrade-dialog.tsx";

/** Which version each node runs, and the way to a newer one for all of them. */
export function UpgradesPanel() {
  const changeKey = useChangeKey();
  const latest = useLatestOperation(UPGRADE_SUBJECT);
  const loaded = useLoaded(
    (client, call) => client.call(listUpgrades, {}, call),
    [changeKey, latest.value?.endedAt],
  );
  const isRunning = latest.value !== null && latest.value.endedAt === null;
  return (
    <>
      <LatestOperation latest={latest} onChange={loaded.reload} />
      <Panel title="Versions of Pi-Controller" label="Versions">
        <LoadedContent loaded={loaded}>
          {(list) => (
            <Versions list={list} isRunning={isRunning} onChange={loaded.reload} onStarted={latest.replace} />
          )}
        </LoadedContent>
      </Panel>
      <SystemsPanel latest={latest.value} onStarted={latest.replace} />
    </>
  );
}

interface Properties {
  readonly list: UpgradeList;
  readonly isRunning: boolean;
  readonly onChange: () => void;
  readonly onStarted: UpgradeCallbacks["onStarted"];
}

function Versions({ list, isRunning, onChange, onStarted }: Properties) {
  const client = useClient();
  const { lost } = useSession();
  const submission = useSubmission(onChange);
  const [open, setOpen] = useState<"upload" | "upgrade" | PackageVersion | null>(null);
  const may = useMay();
  const mayUpgrade = may("create", "upgrades");
  const packages = packageVersionsOf(list);
  const newest = packages.find(({ isConfirmed }) => isConfirmed)?.version;
  const sharable = mayUpgrade && list.sharing?.state !== "running" ? sharableNodes(list) : [];
  const share = ({ id }: NodeVersionView) => void submission.run(() => client.call(sharePackage, { id }));
  const shareButton = (node: NodeVersionView) =>
    sharable.includes(node) && (
      <Button
        text={`Share ${node.version}`}
        disabled={submission.busy || lost.value}
        onClick={() => share(node)}
      />
    );
  return (
    <>
      <ListTable
        label="Versions of the nodes"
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
      <h3>Packages</h3>
      <ListTable
        label="Packages"
        rows={packages}
        keyOf={({ version }) => version}
        empty={
          <p>
            No packages yet. Upload one for each architecture that your nodes have: the nodes copy them from
            each other, even without internet.
          </p>
        }
        columns={[
          { label: "Version", cell: ({ version }) => <b>{version}</b> },
          { label: "Architecture", cell: ({ architectures }) => architectures.join(", ") },
          { label: "Size", cell: ({ bytes }) => formatBytes(bytes) },
          {
            label: "Note",
            cell: ({ isConfirmed }) =>
              !isConfirmed && <small>Its uploader may not upgrade nodes any more: upload it again</small>,
          },
        ]}
        actions={(chosen) =>
          may("delete", "upgrades", chosen.version) && (
            <Button text="Delete" of={chosen.version} onClick={() => setOpen(chosen)} />
          )
        }
      />
      {list.sharing !== null && (
        <p class={list.sharing.state === "failed" ? "problem" : "muted"} role="status">
          {list.sharing.reason ?? "A node is packing its version. That can take some minutes."}
        </p>
      )}
      <SubmissionError of={submission} />
      {mayUpgrade && (
        <div class="toolbar">
          {newest !== undefined && (
            <Button
              text="Upgrade…"
              look="primary"
              disabled={isRunning || lost.value}
              onClick={() => setOpen("upgrade")}
            />
          )}
          <Button text="Upload a package" disabled={lost.value} onClick={() => setOpen("upload")} />
        </div>
      )}
      {open === "upload" && <UploadPackageDialog onDone={onChange} onClose={() => setOpen(null)} />}
      {open === "upgrade" && (
        <UpgradeDialog
          versions={packages.filter(({ isConfirmed }) => isConfirmed).map(({ version }) => version)}
          onStarted={onStarted}
          onClose={() => setOpen(null)}
        />
      )}
      {open !== null && typeof open === "object" && (
        <FormDialog
          title={`Delete the packages of ${open.version}?`}
          action="Delete packages"
          busyText="Deleting…"
          danger
          onSubmit={() => client.call(deletePackages, { version: open.version })}
          onDone={onChange}
          onClose={() => setOpen(null)}
        >
          <p>They are deleted from all nodes. Nodes that run this version keep it.</p>
        </FormDialog>
      )}
    </>
  );
}

function noteOn(node: NodeVersionView, list: UpgradeList): string | null {
  if (node.obstacle !== null) return node.obstacle;
  if (node.simulated) return SIMULATED_NOTE;
  if (!node.isAlive) return "Offline";
  const newer = newerVersionFor(node, list);
  return newer === undefined ? null : `Can be upgraded to ${newer}`;
}

/** Brings packages into the mesh from the computer that shows this page. */
function UploadPackageDialog(dialog: DialogCallbacks) {
  const [files, setFiles] = useState<readonly File[]>([]);
  const uploads = () =>
    files.map((file) => {
      const { fileName } = parseInput(uploadPackage.input, { fileName: file.name }, "file");
      return { file, path: uploadPackage.http.path.replace("{fileName}", encodeURIComponent(fileName)) };
    });
  return (
    <UploadDialog
      title="Upload packages of Pi-Controller"
      disabled={files.length === 0}
      uploads={uploads}
      {...dialog}
    >
      <p>
        Choose the Debian package for each architecture that your nodes have, such as
        pi-controller_0.2.0_arm64.deb. Nothing is installed yet.
      </p>
      <FieldFrame label="Files" name="fileName">
        {(attributes) => (
          <input
            {...attributes}
            type="file"
            accept=".deb"
            multiple
            onChange={(event) => setFiles([...(event.currentTarget.files ?? [])])}
          />
        )}
      </FieldFrame>
    </UploadDialog>
  );
}
