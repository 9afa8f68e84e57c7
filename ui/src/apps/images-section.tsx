import {
  deleteImage,
  type Image,
  type ImageState,
  listImages,
  uploads,
} from "@pi-controller/images/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { List } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useMay } from "../context.ts";
import { formatBytes } from "../format/quantity.ts";
import type { Resource } from "../resources/resource.ts";
import { ResourceList } from "../resources/sections.tsx";
import { useChanges } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { Reason } from "../workloads/pod-table.tsx";
import { DeployDialog } from "./deploy-dialog.tsx";
import { sourceForImage } from "./texts.ts";
import { UploadImageDialog } from "./upload-image-dialog.tsx";

const images: Resource<Image> = {
  noun: "image",
  // Without `undo`, since the nodes do not keep a deleted file.
  contract: { history: uploads.procedures.history },
  remove: deleteImage,
  titleOf: ({ current, digest, name }) => (current ? name : `${name}@${digest.slice(0, 19)}`),
  membersOf: (image, all) => (image.current ? all.filter(({ name }) => name === image.name) : [image]),
  useRemoval: ({ current, digest, name }) => ({
    input: { name: current ? name : `${name}@${digest}` },
    fields: (
      <p>
        {current ? "All uploads of this tag are" : "This upload is"} removed from all nodes. An image that a
        deployment uses cannot be deleted.
      </p>
    ),
  }),
  columns: [
    {
      label: "Image",
      cell: ({ confirmed, current, digest, name }) => (
        <>
          <span title={digest}>{name}</span>
          {!current && <Reason text={`An earlier upload of this tag, ${digest.slice(0, 19)}`} />}
          {!confirmed && <Reason text="Its uploader’s signature is not accepted: upload it again." />}
        </>
      ),
    },
    { label: "Architectures", cell: ({ architectures }) => architectures.join(", ") },
    { label: "Size", cell: ({ bytes }) => formatBytes(bytes) },
    { label: "Nodes", cell: ({ nodes }) => <ImageNodes nodes={nodes} /> },
    { label: "Uploaded", cell: ({ uploadedAt }) => <Ago timestamp={uploadedAt} /> },
  ],
};

export function ImagesSection() {
  const may = useMay();
  const changes = useChanges(({ type }) => type.startsWith("images."), 2);
  const loaded = usePolled(async (client, call) => (await client.call(listImages, {}, call)).items, changes);
  const [isUploading, setUploading] = useState(false);
  const [deployed, setDeployed] = useState<string | null>(null);
  return (
    <ResourceList
      resource={images}
      title="Images"
      manual="guides/container-images"
      lead="Upload a container image once, and the nodes of every cluster fetch it from each other. They need no internet."
      loaded={loaded}
      actions={
        may("create", "images") && (
          <Button text="Upload image" look="primary" onClick={() => setUploading(true)} />
        )
      }
      empty={
        <>
          No images yet. Make an archive with <code>docker save my-app:1.0 -o my-app.tar</code>, and upload
          it.
        </>
      }
      rowActions={({ current, name }) =>
        current &&
        may("create", "deployments") && <Button text="Deploy" of={name} onClick={() => setDeployed(name)} />
      }
    >
      {isUploading && <UploadImageDialog onDone={loaded.reload} onClose={() => setUploading(false)} />}
      {deployed !== null && (
        <DeployDialog initialSource={sourceForImage(deployed)} onClose={() => setDeployed(null)} />
      )}
    </ResourceList>
  );
}

const stateTexts: Readonly<Record<ImageState, string>> = {
  ready: "Ready on",
  stored: "Stored on",
  pending: "Being copied to",
  unsupported: "Not built for",
  failed: "Failed on",
  unknown: "No report from",
};

/** One line for each state, and the reasons for failures. */
function ImageNodes({ nodes }: Pick<Image, "nodes">) {
  const lines = Object.entries(stateTexts).flatMap(([state, text]) => {
    const names = nodes.filter((node) => node.state === state).map(({ name }) => name);
    return names.length === 0 ? [] : [`${text} ${names.join(", ")}`];
  });
  return (
    <>
      <List look="plain" items={lines} />
      {nodes.map(
        ({ name, node, reason, state }) =>
          state === "failed" && <Reason key={node} text={reason && `${name}: ${reason}`} />,
      )}
    </>
  );
}
