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
    const text = decodeStrictly(bytesOf(file));
    // Compose would read a `.env` with the line ends of old Macs as one variable.
    return withContent(file, text.includes("\n") ? text : text.replaceAll("\r", "\n"));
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

export function withContent(file: AppFile, text: string): AppFile {
  return { ...file, content: appFile(file.path, text).content };
}

/** The file's permission bits. Whoever may read a program may also run it. */
export function modeOf({ isExecutable, mode = "0644" }: AppFile): number {
  const bits = Number.parseInt(mode, 8);
  return isExecutable ? bits | ((bits & 0o444) >> 2) : bits;
}
