import { type Image, type ImageState, listImages } from "@pi-controller/images/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedTable } from "../components/list-table.tsx";
import { List, Section } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useMay } from "../context.ts";
import { formatBytes } from "../format/quantity.ts";
import { useChanges } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { Reason } from "../workloads/pod-table.tsx";
import { DeployDialog } from "./deploy-dialog.tsx";
import { DeleteImageDialog, UploadImageDialog } from "./image-dialogs.tsx";
import { sourceForImage } from "./texts.ts";

type Open = { readonly kind: "upload" } | { readonly kind: "deploy" | "delete"; readonly image: Image };

export function ImagesSection() {
  const may = useMay();
  const changes = useChanges(({ type }) => type.startsWith("images."), 2);
  const loaded = usePolled(async (client, call) => (await client.call(listImages, {}, call)).items, changes);
  const [open, setOpen] = useState<Open | null>(null);
  const dialog = { onDone: loaded.reload, onClose: () => setOpen(null) };
  return (
    <Section
      title="Images"
      manual="guides/container-images"
      lead="Upload a container image once, and the nodes of every cluster fetch it from each other. They need no internet."
      actions={
        may("create", "images") && (
          <Button text="Upload image" icon="plus" onClick={() => setOpen({ kind: "upload" })} />
        )
      }
    >
      <LoadedTable
        label="Images"
        loaded={loaded}
        keyOf={({ digest, name }) => `${name}@${digest}`}
        empty={
          <p>
            No images yet. Make an archive with <code>docker save my-app:1.0 -o my-app.tar</code>, and upload
            it.
          </p>
        }
        columns={[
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
        ]}
        actions={(image) => (
          <>
            {image.current && may("create", "deployments") && (
              <Button text="Deploy" of={image.name} onClick={() => setOpen({ kind: "deploy", image })} />
            )}
            {may("delete", "images") && (
              <Button text="Delete" of={image.name} onClick={() => setOpen({ kind: "delete", image })} />
            )}
          </>
        )}
      />
      {open?.kind === "upload" && <UploadImageDialog {...dialog} />}
      {open?.kind === "delete" && <DeleteImageDialog image={open.image} {...dialog} />}
      {open?.kind === "deploy" && (
        <DeployDialog initialSource={sourceForImage(open.image.name)} onClose={dialog.onClose} />
      )}
    </Section>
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
