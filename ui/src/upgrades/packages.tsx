import { parseInput } from "@pi-controller/schema";
import { deletePackages, peerPackages, uploadPackage } from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { ListTable } from "../components/list-table.tsx";
import { formatBytes } from "../format/quantity.ts";
import { FieldFrame } from "../forms/fields.tsx";
import { UploadDialog } from "../forms/files.tsx";
import type { DialogCallbacks } from "../forms/form.tsx";
import type { Resource } from "../resources/resource.ts";
import { useControls } from "../resources/use-controls.tsx";
import type { PackageVersion } from "./package-versions.ts";

const versions: Resource<PackageVersion> = {
  noun: "packages",
  // Without `undo`, since the nodes do not keep a deleted file.
  contract: { history: peerPackages.procedures.history },
  remove: deletePackages,
  membersOf: ({ architectures, version }) => architectures.map((architecture) => ({ version, architecture })),
  useRemoval: ({ version }) => ({
    title: `Delete the ${version} packages?`,
    fields: <p>They are deleted from all nodes. Nodes that run this version keep it.</p>,
  }),
};

interface Properties {
  readonly packages: readonly PackageVersion[];
  readonly onChange: () => void;
}

/** The Pi-Controller packages stored in the mesh, by version. */
export function PackageTable({ packages, onChange }: Properties) {
  const controls = useControls(versions, { onChange });
  return (
    <>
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
              !isConfirmed && (
                <small>Its uploader no longer has the right to upgrade nodes. Upload it again.</small>
              ),
          },
        ]}
        actions={controls.of}
      />
      {controls.rest}
    </>
  );
}

/** Uploads Debian packages from the user's computer. */
export function UploadPackageDialog(dialog: DialogCallbacks) {
  const [files, setFiles] = useState<readonly File[]>([]);
  const uploads = () =>
    files.map((file) => {
      const { fileName } = parseInput(uploadPackage.input, { fileName: file.name }, "file");
      return { file, path: uploadPackage.http.path.replace("{fileName}", encodeURIComponent(fileName)) };
    });
  return (
    <UploadDialog
      title="Upload Pi-Controller packages"
      disabled={files.length === 0}
      uploads={uploads}
      {...dialog}
    >
      <p>
        Choose the Debian package for each architecture that your nodes have, such as
        pi-controller_0.4.0_arm64.deb. Nothing is installed yet.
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
