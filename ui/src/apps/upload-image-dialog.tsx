import { MAX_IMAGE_BYTES, uploadImages } from "@pi-controller/images/contract";
import { useState } from "preact/hooks";
import { formatBytes } from "../format/quantity.ts";
import { Field, FileField } from "../forms/fields.tsx";
import { UploadDialog } from "../forms/files.tsx";
import type { DialogCallbacks } from "../forms/form.tsx";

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
