import { openAsBlob } from "node:fs";
import { stat } from "node:fs/promises";
import { basename } from "node:path";
import { type Terminal, UsageError, unreadableFile } from "@pi-controller/cli-kit";
import type { Client } from "@pi-controller/client";
import type { Command } from "./commands.ts";

/** A node may first have to find another one that has the file. */
const DOWNLOAD_TIMEOUT_MS = 120_000;
const NOTE_EVERY_MS = 500;

interface Download {
  readonly command: Command;
  readonly input: Readonly<Record<string, unknown>>;
  /** The user's locale, which is the default for CSV files. */
  readonly locale?: string | undefined;
}

/**
 * Streams a download to standard output. CSV is written for the user's spreadsheet, unless a program reads it from a pipe.
 *
 * @throws UsageError if the output is a terminal; MeshError as `Client.download`
 */
export async function downloadFile(
  connect: () => Promise<Pick<Client, "download">>,
  { command: { http, input: schema, mediaType = "", name }, input, locale }: Download,
  terminal: Terminal,
): Promise<void> {
  if (terminal.columns !== undefined) throw new UsageError("The file is binary: add > FILE to save it");
  const client = await connect();
  const definition = {
    http: { method: "GET", path: http?.path ?? "" },
    input: schema,
    mediaType,
    name,
  } as const;
  const addsLocale =
    "locale" in schema.shape &&
    input["locale"] === undefined &&
    locale !== undefined &&
    terminal.isPiped !== true;
  const { bytes, content } = await client.download(definition, addsLocale ? { ...input, locale } : input, {
    timeoutMs: DOWNLOAD_TIMEOUT_MS,
  });
  await terminal.printFile(terminal.isAnimated ? withProgress(content, bytes, terminal) : content);
}

async function* withProgress(
  content: AsyncIterable<Uint8Array>,
  bytes: number | undefined,
  terminal: Terminal,
): AsyncGenerator<Uint8Array> {
  const whole = bytes === undefined ? "" : ` of ${inMegabytes(bytes)}`;
  let doneBytes = 0;
  let notedAtMs = performance.now();
  try {
    for await (const chunk of content) {
      yield chunk;
      doneBytes += chunk.byteLength;
      if (performance.now() - notedAtMs < NOTE_EVERY_MS) continue;
      notedAtMs = performance.now();
      terminal.note(`\r\u001b[K${inMegabytes(doneBytes)}${whole} MB`);
    }
  } finally {
    terminal.note("\r\u001b[K");
  }
}

function inMegabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(1);
}

/** Enough for the largest upload at 1 MB/s, which even a Pi's Wi-Fi reaches. */
const UPLOAD_TIMEOUT_MS = 2_200_000;

/**
 * Uploads the file whose path is the input's `fileName`.
 *
 * @throws UsageError when it cannot be read; MeshError as `Client.upload`
 */
export async function uploadFile(
  client: Pick<Client, "upload">,
  { http, input: schema, maxBytes = 0, name, output }: Command,
  input: Readonly<Record<string, unknown>>,
): Promise<unknown> {
  const { fileName, ...others } = input;
  const path = String(fileName);
  const file = await fileAt(path);
  // Only a job can have a use for an empty file.
  if (file.size === 0 && name !== "job-files.upload") throw unreadableFile(path, "it is empty");
  if (file.size > maxBytes) throw new UsageError(`${path} is larger than ${maxBytes} bytes`);
  const binding = { method: "PUT", path: http?.path ?? "", status: 201 } as const;
  const definition = { http: binding, input: schema, name, output };
  const fields = "fileName" in schema.shape ? { ...others, fileName: basename(path) } : others;
  return client.upload(definition, fields, file, { timeoutMs: UPLOAD_TIMEOUT_MS });
}

async function fileAt(path: string): Promise<Blob> {
  try {
    // A pipe or a device has no size, and would be sent as an empty file.
    if (!(await stat(path)).isFile()) throw new Error("it is not a regular file");
    return await openAsBlob(path);
  } catch (error) {
    throw unreadableFile(path, error);
  }
}
