// This folder also runs in browsers, so it does not use Buffer.
import { decodeStrictly, decodeTyped } from "@pi-controller/runtime/typed-text";
import { MeshError } from "@pi-controller/schema";
import { base64 } from "@scure/base";
import type { AppFile } from "../contract/index.ts";

export function textOf(file: Pick<AppFile, "content">): string {
  return decodeTyped(bytesOf(file));
}

/** Converts a text file to UTF-8 without a byte order mark. @throws MeshError INVALID_ARGUMENT if that would damage it */
export function inUtf8(file: AppFile): AppFile {
  try {
    return appFile(file.path, decodeStrictly(bytesOf(file)), file.isExecutable);
  } catch (cause) {
    throw new MeshError("INVALID_ARGUMENT", `Cannot read ${file.path}: ${(cause as Error).message}`, {
      cause,
    });
  }
}

function bytesOf({ content }: Pick<AppFile, "content">): Uint8Array {
  return base64.decode(content);
}

/** Makes an app's file from its text or bytes. It checks no limit. */
export function appFile(path: string, content: string | Uint8Array, isExecutable = false): AppFile {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  return { path, isExecutable, content: base64.encode(bytes) };
}
