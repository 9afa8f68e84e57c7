import { errorOfAnswer } from "@pi-controller/client/core";
import { MeshError, parseJson } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { useClient } from "../context.ts";
import { ownUrl } from "../route/location.ts";
import { PAGE_KEY_HEADER, pageKey } from "../start/page-key.ts";
import { saveUrl } from "./download-button.tsx";
import { type DialogCallbacks, FormDialog } from "./form.tsx";

interface Upload {
  /** The API path to upload to. */
  readonly path: string;
  readonly file: File;
}

interface Properties extends DialogCallbacks {
  readonly title: string;
  readonly disabled: boolean;
  /**
   * Returns the files to upload.
   *
   * @throws MeshError that names the invalid field
   */
  readonly uploads: () => readonly Upload[];
  readonly children: ComponentChildren;
}

/** Uploads files one at a time, and calls `onDone` after each. Closing the dialog cancels the upload. */
export function UploadDialog({ uploads, onDone, children, ...dialog }: Properties) {
  const client = useClient();
  // The total over all files, from 0 to 1; null when idle.
  const [progress, setProgress] = useState<number | null>(null);
  const running = useRef<AbortController | null>(null);
  useEffect(() => () => running.current?.abort(), []);
  const send = async () => {
    const all = uploads();
    running.current = new AbortController();
    const { signal } = running.current;
    try {
      for (const [index, { file, path }] of all.entries()) {
        const onProgress = (ratio: number) => setProgress((index + ratio) / all.length);
        await client.withCodePrompt(() => uploadFile(path, file, { onProgress, signal }));
        onDone();
      }
      dialog.onClose();
    } catch (error) {
      setProgress(null);
      if (!(error instanceof MeshError && error.code === "CANCELLED")) throw error;
    }
  };
  return (
    <FormDialog {...dialog} action="Upload" busyText="Uploading…" onSubmit={send}>
      {children}
      {progress !== null && <progress aria-label="Upload" max={1} value={progress} />}
    </FormDialog>
  );
}

/**
 * Uploads a file as a request body. Uses XMLHttpRequest, because `fetch` does not report upload progress.
 *
 * @param path an API path, such as `/api/v2/...`
 * @param onProgress called with a ratio from 0 to 1
 * @throws MeshError from the peer; UNAVAILABLE if it cannot be reached; CANCELLED
 */
function uploadFile(
  path: string,
  file: Blob,
  { onProgress, signal }: { readonly onProgress: (ratio: number) => void; readonly signal: AbortSignal },
): Promise<void> {
  const request = new XMLHttpRequest();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  request.upload.addEventListener("progress", ({ loaded, total }) =>
    onProgress(total === 0 ? 0 : loaded / total),
  );
  request.addEventListener("load", () => {
    const { status, responseText } = request;
    if (status < 300) resolve();
    else reject(errorOfAnswer(status, parseJson(responseText), request.getResponseHeader("retry-after")));
  });
  request.addEventListener("error", () => reject(new MeshError("UNAVAILABLE", "The upload was interrupted")));
  request.addEventListener("abort", () => reject(new MeshError("CANCELLED", "The upload was cancelled")));
  signal.addEventListener("abort", () => request.abort(), { once: true });
  request.open("PUT", ownUrl + path);
  request.setRequestHeader("content-type", "application/octet-stream");
  request.setRequestHeader(PAGE_KEY_HEADER, pageKey());
  request.send(file);
  return promise;
}

export function saveText(fileName: string, text: string): void {
  const url = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
  saveUrl(fileName, url);
  // Frees the text once the download has had time to start.
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}
