import { errorOfAnswer } from "@pi-controller/client";
import { MeshError, parseJson } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { ownUrl } from "../route/location.ts";
import { type DialogCallbacks, FormDialog } from "./form.tsx";

interface Upload {
  /** Of the API. */
  readonly path: string;
  readonly file: File;
}

interface Properties extends DialogCallbacks {
  readonly title: string;
  readonly disabled: boolean;
  /** What is to be sent. @throws MeshError that names the field that is wrong */
  readonly uploads: () => readonly Upload[];
  readonly children: ComponentChildren;
}

/** Sends files one after the other, and calls `onDone` after each. Closing it ends the upload. */
export function UploadDialog({ uploads, onDone, children, ...dialog }: Properties) {
  // Of all files together, 0 to 1; null while none is sent.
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
        await uploadFile(path, file, { onProgress, signal });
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
 * Sends a file to this page's peer as the body of a request. Not by `fetch`, which does not tell how far it is.
 *
 * @param path of the API, as `/api/v1/...`
 * @param onProgress 0 to 1
 * @throws MeshError as the peer says it; UNAVAILABLE when it cannot be reached, CANCELLED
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
  request.send(file);
  return promise;
}

export function saveText(fileName: string, text: string): void {
  const url = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
  const link = document.createElement("a");
  link.href = url;
  link.download = fileName;
  link.click();
  // The download has begun by then; what the text holds need not stay in memory.
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}
