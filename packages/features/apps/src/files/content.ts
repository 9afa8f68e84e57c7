// This folder also runs in browsers, so it does not use Buffer.
import { decodeTyped } from "@pi-controller/runtime/typed-text";
import { base64 } from "@scure/base";
import type { AppFile } from "../contract/index.ts";

/** Decodes a file as UTF-8, without its byte order mark. */
export function textOf(file: Pick<AppFile, "content">): string {
  return new TextDecoder().decode(bytesOf(file));
}

/** Converts a text file from any encoding that common editors use to UTF-8 without a byte order mark. */
export function inUtf8(file: AppFile): AppFile {
  return appFile(file.path, decodeTyped(bytesOf(file)), file.isExecutable);
}

function bytesOf({ content }: Pick<AppFile, "content">): Uint8Array {
  return base64.decode(content);
}

/** Makes an app's file from its text or bytes. It checks no limit. */
export function appFile(path: string, content: string | Uint8Array, isExecutable = false): AppFile {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  return { path, isExecutable, content: base64.encode(bytes) };
}
