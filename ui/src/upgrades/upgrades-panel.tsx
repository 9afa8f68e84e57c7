import "../style/clusters.css";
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
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useClient, useMay } from "../context.ts";
import { formatBytes } from "../format/quantity.ts";
import { FieldFrame } from "../forms/fields.tsx";
import { useUpload } from "../forms/files.tsx";
import { FormDialog } from "../forms/form.tsx";
import { useSubmission } from "../forms/submission.tsx";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useChangeKey, useLatestOperation } from "../operations/use-operation.ts";
import { nodePath } from "../route/route.ts";
import { useLoaded, useSession } from "../session/session-context.ts";
import {
  newerVersionFor,
  type PackageVersion,
  packageVersionsOf,
  sharableNodes,
} from "./package-versions.ts";
import { SystemsPanel } from "./systems-panel.tsx";
import { UpgradeDialog } from "./upgrade-dialog.tsx";

/** Which version each node runs, and the way to a newer one for all of them. */
export function UpgradesPanel() {
  const may = useMay();
  const maySee = may("list", "upgrades");
  const changeKey = useChangeKey();
  const latest = useLatestOperation(UPGRADE_SUBJECT);
  const loaded = useLoaded(
    async (client, call) => (maySee ? client.call(listUpgrades, {}, call) : null),
    [changeKey, latest.value?.endedAt],
  );
  if (!maySee) return null;
  const isRunning = latest.value !== null && latest.value.endedAt === null;
  return (
    <>
      <LatestOperation latest={latest} onChange={loaded.reload} />
      <section class="panel" aria-label="Versions">
        <h2>Versions of Pi-Controller</h2>
        <LoadedContent loaded={loaded}>
          {(list) =>
            list !== null && (
              <Versions
                list={list}
                isRunning={isRunning}
                onChange={loaded.reload}
                onStarted={latest.replace}
              />
            )
          }
        </LoadedContent>
      </section>
      <SystemsPanel latest={latest.value} onStarted={latest.replace} />
    </>
  );
}

interface Properties {
  readonly list: UpgradeList;
  readonly isRunning: boolean;
  readonly onChange: () => void;
  readonly onStarted: Parameters<typeof UpgradeDialog>[0]["onStarted"];
}

function Versions({ list, isRunning, onChange, onStarted }: Properties) {
  const client = useClient();
  const { lost } = useSession();
  const submission = useSubmission();
  const [open, setOpen] = useState<"upload" | "upgrade" | PackageVersion | null>(null);
  const may = useMay();
  const mayUpgrade = may("create", "upgrades");
  const packages = packageVersionsOf(list);
  const newest = packages.find(({ isConfirmed }) => isConfirmed)?.version;
  const sharable = mayUpgrade && list.sharing?.state !== "running" ? sharableNodes(list) : [];
  const share = (node: NodeVersionView) =>
    submission.run(async () => {
      await client.call(sharePackage, { id: node.id });
      onChange();
    });
  return (
    <>
      <ListTable
        label="Versions of the nodes"
        rows={list.items}
        keyOf={({ id }) => id}
        empty={null}
        columns={[
          { label: "Node", cell: ({ id, name }) => <a href={nodePath(id)}>{name}</a> },
          { label: "Version", cell: ({ version }) => version ?? "unknown" },
          {
            label: "Note",
            cell: (node) => {
              const note = noteOn(node, list);
              return note !== null && <small>{note}</small>;
            },
          },
        ]}
        {...(sharable.length === 0
          ? {}
          : {
              actions: (node: NodeVersionView) =>
                sharable.includes(node) && (
                  <button
                    type="button"
                    disabled={submission.busy || lost.value}
                    onClick={() => void share(node)}
                  >
                    Share {node.version}
                  </button>
                ),
            })}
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
            <button type="button" aria-label={`Delete ${chosen.version}`} onClick={() => setOpen(chosen)}>
              Delete
            </button>
          )
        }
      />
      {list.sharing !== null && (
        <p class={list.sharing.state === "failed" ? "problem" : "muted"} role="status">
          {list.sharing.reason ?? "A node is packing its version. That can take some minutes."}
        </p>
      )}
      {submission.error !== null && (
        <p class="problem" role="alert">
          {submission.error.message}
        </p>
      )}
      {mayUpgrade && (
        <div class="toolbar">
          {newest !== undefined && (
            <button
              type="button"
              class="primary"
              disabled={isRunning || lost.value}
              onClick={() => setOpen("upgrade")}
            >
              Upgrade…
            </button>
          )}
          <button type="button" disabled={lost.value} onClick={() => setOpen("upload")}>
            Upload a package
          </button>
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
        <DeleteDialog version={open.version} onDone={onChange} onClose={() => setOpen(null)} />
      )}
    </>
  );
}

function noteOn(node: NodeVersionView, list: UpgradeList): string | null {
  if (node.obstacle !== null) return node.obstacle;
  if (!node.isAlive) return "Offline";
  const newer = newerVersionFor(node, list);
  return newer === undefined ? null : `Can be upgraded to ${newer}`;
}

function DeleteDialog({
  version,
  onDone,
  onClose,
}: {
  readonly version: string;
  readonly onDone: () => void;
  readonly onClose: () => void;
}) {
  const client = useClient();
  const submission = useSubmission();
  return (
    <FormDialog
      title={`Delete the packages of ${version}?`}
      action="Delete packages"
      busyText="Deleting…"
      danger
      submission={submission}
      shownFields={[]}
      onSubmit={async () => {
        await client.call(deletePackages, { version });
        onDone();
        onClose();
      }}
      onClose={onClose}
    >
      <p>They are deleted from all nodes. Nodes that run this version keep it.</p>
    </FormDialog>
  );
}

/** Brings packages into the mesh from the computer that shows this page. */
function UploadPackageDialog({
  onDone,
  onClose,
}: {
  readonly onDone: () => void;
  readonly onClose: () => void;
}) {
  const submission = useSubmission();
  const [files, setFiles] = useState<readonly File[]>([]);
  const { progress, send } = useUpload();
  const upload = async () => {
    const uploads = files.map((file) => {
      const { fileName } = parseInput(uploadPackage.input, { fileName: file.name }, "file");
      return { file, path: uploadPackage.http.path.replace("{fileName}", encodeURIComponent(fileName)) };
    });
    if (await send(uploads, onDone)) onClose();
  };
  return (
    <FormDialog
      title="Upload packages of Pi-Controller"
      action="Upload"
      busyText="Uploading…"
      submission={submission}
      shownFields={["fileName"]}
      disabled={files.length === 0}
      onSubmit={upload}
      onClose={onClose}
    >
      <p>
        Choose the Debian package for each architecture that your nodes have, such as
        pi-controller_0.2.0_arm64.deb. Nothing is installed yet.
      </p>
      <FieldFrame label="Files" problem={submission.problemOf("fileName")}>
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
      {progress !== null && <progress aria-label="Upload" max={1} value={progress} />}
    </FormDialog>
  );
}
