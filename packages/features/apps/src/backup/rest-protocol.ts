// Version 2 of restic's REST protocol: https://restic.readthedocs.io/en/stable/100_references.html#rest-backend
import { hash } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { basename } from "node:path/posix";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { errorMessage, SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Storage } from "../ports.ts";
import { PRUNING_USER, type TransferHandler } from "../transfer/transfers.ts";

/** A file is held in memory until its hash is checked. Our tasks write packs of about 8 MiB. */
export const MAX_FILE_BYTES = 64 * 1_024 ** 2;
const READ_BYTES = 4 * 1_024 ** 2;
const LIST_TYPE = "application/vnd.x.restic.rest.v2";
const ROUTE = /^\/(?:config|(?<type>data|index|keys|locks|snapshots)\/(?<id>[0-9a-f]{64})?)$/;
const ID = /^[0-9a-f]{64}$/;

export interface RestOptions {
  /** Allows only reading, for a restore. */
  readonly isReadOnly: boolean;
  /** Called with each error of the storage, since restic reports only the status code. */
  readonly onFailure: (problem: string) => void;
  /** Rejects if there is no room for a pack. Other files are small, and restic needs them to free space. */
  readonly admit: (pack: { readonly bytes: number; readonly isPruning: boolean }) => Promise<void>;
}

/** Serves one repository, in the layout of restic's local backend, so that restic can also open it directly. */
export function restProtocol(
  storage: Storage,
  { admit, isReadOnly, onFailure }: RestOptions,
): TransferHandler {
  /** One upload at a time, which bounds memory. */
  const uploads = new SerialQueue();
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method, url = "" } = request;
    if (isReadOnly && method !== "GET" && method !== "HEAD") return finish(response, 403);
    if (method === "POST" && url === "/?create=true") return finish(response, 200);
    const route = ROUTE.exec(url);
    if (route === null) return finish(response, 404);
    const { id, type } = route.groups ?? {};
    if (type !== undefined && id === undefined)
      return method === "GET" ? list(storage, type, response) : finish(response, 405);
    const path =
      id === undefined ? "config" : type === "data" ? `data/${id.slice(0, 2)}/${id}` : `${type}/${id}`;
    if (method === "GET" || method === "HEAD") return download(storage, path, request, response);
    if (method === "POST")
      return finish(response, await uploads.run(() => upload({ admit, storage }, { path, id }, request)));
    if (method !== "DELETE") return finish(response, 405);
    await storage.remove(path);
    finish(response, 200);
  };
  return async (request, response) => {
    try {
      await answer(request, response);
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      onFailure(errorMessage(error));
      if (response.headersSent) throw error;
      // restic 0.18.0 would retry the proper status, 507, for a quarter of an hour.
      finish(response, error.code === "RESOURCE_EXHAUSTED" ? 403 : 500);
    }
  };
}

function finish(response: ServerResponse, status: number): void {
  response.writeHead(status).end();
}

async function list(storage: Storage, type: string, response: ServerResponse): Promise<void> {
  const files = (await storage.list(type)).map(({ bytes, path }) => ({ name: basename(path), size: bytes }));
  // An interrupted upload leaves a temporary file.
  const complete = files.filter(({ name }) => ID.test(name));
  response.writeHead(200, { "content-type": LIST_TYPE }).end(JSON.stringify(complete));
}

/** @param file `id` is the SHA-256 of its content; undefined for `config`. @returns the status */
async function upload(
  { admit, storage }: Pick<RestOptions, "admit"> & { readonly storage: Storage },
  { id, path }: { readonly path: string; readonly id: string | undefined },
  request: IncomingMessage,
): Promise<number> {
  const bytes = request.headers["content-length"];
  if (bytes === undefined) return 411;
  if (Number(bytes) > MAX_FILE_BYTES) return 413;
  const content = await buffer(request);
  if (id === undefined && (await storage.sizeOf(path)) !== undefined) return 403;
  if (id !== undefined && hash("sha256", content) !== id) return 400;
  if (path.startsWith("data/"))
    await admit({ bytes: content.length, isPruning: userOf(request) === PRUNING_USER });
  await storage.write(path, content);
  return 200;
}

function userOf({ headers }: IncomingMessage): string | undefined {
  return Buffer.from(headers.authorization?.replace(/^Basic /, "") ?? "", "base64")
    .toString()
    .split(":")[0];
}

async function download(
  storage: Storage,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const size = await storage.sizeOf(path);
  if (size === undefined) return finish(response, 404);
  const [range, first = 0, last = size - 1] = /^bytes=(\d+)-(\d+)?$/.exec(request.headers.range ?? "") ?? [];
  const [start, end] = [Number(first), Math.min(Number(last) + 1, size)];
  if (range !== undefined && start >= end) return finish(response, 416);
  response.setHeader("content-length", end - start);
  if (range !== undefined) response.writeHead(206, { "content-range": `bytes ${start}-${end - 1}/${size}` });
  if (request.method === "HEAD") return void response.end();
  await pipeline(async function* () {
    for (let offset = start; offset < end; offset += READ_BYTES)
      yield await storage.read(path, { offset, bytes: Math.min(READ_BYTES, end - offset) });
  }, response);
}
