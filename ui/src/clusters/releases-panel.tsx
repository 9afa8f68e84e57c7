import {
  confirmRelease,
  deleteRelease,
  downloadRelease,
  listReleases,
  type ReleaseList,
  type ReleaseTransfer,
  releaseFileNameSchema,
  releaseFiles,
  uploadReleaseFile,
} from "@pi-controller/clusters/contract";
import { parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Panel } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { formatBytes } from "../format/quantity.ts";
import { Field, FileField, useDraft } from "../forms/fields.tsx";
import { UploadDialog } from "../forms/files.tsx";
import type { DialogCallbacks } from "../forms/form.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import type { Resource } from "../resources/resource.ts";
import { useControls } from "../resources/use-controls.tsx";
import { useLoaded, useNodes, useSession } from "../session/session-context.ts";
import { type ReleaseVersion, versionsOf } from "./release-versions.ts";

/** The K3s installation files stored in the mesh, with ways to download or upload more. */
export function ReleasesPanel() {
  const { refreshes } = useSession();
  const loaded = useLoaded((client, call) => client.call(listReleases, {}, call), [refreshes.value]);
  return (
    <Panel title="K3s files" manual="guides/clusters#without-internet">
      <p class="muted">
        Only one node needs these files: the others copy them from it, even without internet.
      </p>
      <LoadedContent loaded={loaded}>
        {(list) => <Releases list={list} onChange={loaded.reload} />}
      </LoadedContent>
    </Panel>
  );
}

const releases: Resource<ReleaseVersion> = {
  noun: "files",
  // Without `undo`, since the nodes do not keep a deleted file.
  contract: { history: releaseFiles.procedures.history },
  remove: deleteRelease,
  membersOf: ({ files }) => files,
  useRemoval: ({ version }) => ({
    title: `Delete the K3s ${version} files?`,
    fields: (
      <p>
        They are deleted from all nodes. Clusters that run this version keep working, but you need the files
        again to add nodes to them.
      </p>
    ),
  }),
};

interface Properties {
  readonly list: ReleaseList;
  readonly onChange: () => void;
}

function Releases({ list, onChange }: Properties) {
  const client = useClient();
  const submission = useSubmission(onChange);
  const [isUploading, setUploading] = useState(false);
  const controls = useControls(releases, { onChange });
  const may = useMay();
  const mayAdd = may("create", "k3s-releases");
  const versions = versionsOf(list);
  const architectures = useArchitectures();
  const newest = list.available.find((version) => versions.every((known) => known.version !== version));
  const confirm = ({ files, version }: ReleaseVersion) =>
    submission.run(() => client.call(confirmRelease, { version, hashes: files.map(({ sha256 }) => sha256) }));
  const download = (version: string) =>
    submission.run(() => client.call(downloadRelease, { version, architectures }));
  return (
    <>
      <ListTable
        label="K3s versions"
        rows={versions}
        keyOf={({ version }) => version}
        empty={<p>No files yet. They are downloaded when you create a cluster.</p>}
        columns={[
          { label: "Version", cell: ({ version }) => <b>{version}</b> },
          { label: "Architecture", cell: ({ files }) => filesText(files) },
          { label: "Size", cell: ({ bytes }) => formatBytes(bytes) },
          { label: "Complete on", cell: ({ holders }) => (holders === 1 ? "1 node" : `${holders} nodes`) },
        ]}
        actions={(release) => (
          <>
            {!release.confirmed && mayAdd && (
              <Button
                text="Confirm"
                title="The user who added these files no longer has the right to, so nodes will not install them"
                onClick={() => void confirm(release)}
              />
            )}
            {controls.of(release)}
          </>
        )}
      />
      <Transfers transfers={list.transfers} />
      <SubmissionError of={submission} />
      {mayAdd && (
        <div class="toolbar">
          {newest !== undefined && (
            <Button
              text={`Download ${newest}`}
              disabled={submission.busy}
              onClick={() => void download(newest)}
            />
          )}
          <Button text="Upload a file" onClick={() => setUploading(true)} />
        </div>
      )}
      {isUploading && <UploadReleaseDialog onDone={onChange} onClose={() => setUploading(false)} />}
      {controls.rest}
    </>
  );
}

/** The CPU architectures of the mesh's nodes. */
function useArchitectures(): ("arm64" | "x64")[] {
  const nodes = useNodes();
  const found = (["arm64", "x64"] as const).filter((name) =>
    nodes.some(({ board }) => board?.architecture === name),
  );
  return found.length === 0 ? ["arm64"] : found;
}

function Transfers({ transfers }: { readonly transfers: readonly ReleaseTransfer[] }) {
  const shown = transfers.filter(({ state }) => state !== "done");
  if (shown.length === 0) return null;
  return (
    <ul class="rows transfers">
      {shown.map(({ doneBytes, fileName, reason, state, totalBytes, version }) => (
        <li key={`${version} ${fileName}`}>
          <span>
            {fileName} <small>{version}</small>
          </span>
          {state === "failed" ? (
            <span class="problem">{reason ?? "The download failed."}</span>
          ) : (
            <>
              <progress
                aria-label={`${fileName} ${version}`}
                {...(totalBytes === null ? {} : { max: totalBytes, value: doneBytes })}
              />
              <small>{formatBytes(doneBytes)}</small>
            </>
          )}
        </li>
      ))}
    </ul>
  );
}

function filesText(files: ReleaseVersion["files"]): string {
  const kinds = Map.groupBy(files, ({ architecture }) => architecture);
  return [...kinds.entries()]
    .map(([architecture, own]) =>
      own.some(({ kind }) => kind === "images") ? architecture : `${architecture} (without images)`,
    )
    .join(", ");
}

/** Uploads a K3s file from the user's computer. */
function UploadReleaseDialog(dialog: DialogCallbacks) {
  const [{ version }, field] = useDraft({ version: "" });
  const [file, setFile] = useState<File | null>(null);
  const uploads = () => {
    if (file === null) return [];
    const input = { version: version.trim(), fileName: file.name };
    const { fileName, ...rest } = parseInput(uploadReleaseFile.input, input, "file");
    const path = uploadReleaseFile.http.path
      .replace("{version}", encodeURIComponent(rest.version))
      .replace("{fileName}", encodeURIComponent(fileName));
    return [{ path, file }];
  };
  const isNamed = file === null || releaseFileNameSchema.safeParse(file.name).success;
  return (
    <UploadDialog title="Upload K3s file" disabled={file === null || !isNamed} uploads={uploads} {...dialog}>
      <p>
        Save k3s-arm64 and k3s-airgap-images-arm64.tar.zst from the{" "}
        <a href="https://github.com/k3s-io/k3s/releases" target="_blank" rel="noreferrer">
          K3s releases
        </a>{" "}
        on a computer with internet access, then upload them one at a time.
      </p>
      <Field label="Version" {...field("version")} autoFocus placeholder="v1.37.2+k3s1" />
      <FileField
        label="File"
        problem={isNamed ? undefined : "Keep the original name of the K3s file, such as k3s-arm64"}
        name="fileName"
        onChoose={setFile}
      />
    </UploadDialog>
  );
}
