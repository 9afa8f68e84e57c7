import { deleteImage, type Image, MAX_IMAGE_BYTES, uploadImages } from "@pi-controller/images/contract";
import { useState } from "preact/hooks";
import { useClient } from "../context.ts";
import { formatBytes } from "../format/quantity.ts";
import { Field, FileField } from "../forms/fields.tsx";
import { UploadDialog } from "../forms/files.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";

export function UploadImageDialog(dialog: DialogCallbacks) {
  const [file, setFile] = useState<File | null>(null);
  const [name, setName] = useState("");
  const isTooLarge = file !== null && file.size > MAX_IMAGE_BYTES;
  const query = name.trim() === "" ? "" : `?name=${encodeURIComponent(name.trim())}`;
  return (
    <UploadDialog
      {...dialog}
      title="Upload image"
      disabled={file === null || isTooLarge}
      uploads={() => (file === null ? [] : [{ path: uploadImages.http.path + query, file }])}
    >
      <FileField
        label="Archive"
        hint="From docker save or podman save, or an OCI archive; plain, gzip or zstd. A Raspberry Pi needs arm64."
        problem={isTooLarge ? `The file is larger than ${formatBytes(MAX_IMAGE_BYTES)}.` : undefined}
        onChoose={setFile}
      />
      <Field
        label="Name (optional)"
        name="name"
        hint="Replaces the name in the archive."
        placeholder="my-app:1.0"
        value={name}
        onInput={setName}
      />
    </UploadDialog>
  );
}

export function DeleteImageDialog({
  image: { current, digest, name },
  ...dialog
}: DialogCallbacks & { readonly image: Image }) {
  const client = useClient();
  return (
    <FormDialog
      {...dialog}
      title={`Delete ${name}?`}
      action="Delete image"
      busyText="Deleting…"
      danger
      onSubmit={() => client.call(deleteImage, { name: current ? name : `${name}@${digest}` })}
    >
      <p>
        {current ? "All uploads of this tag are" : "This upload is"} removed from all nodes. An image that a
        deployment uses cannot be deleted.
      </p>
    </FormDialog>
  );
}
