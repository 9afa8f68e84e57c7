// Moves an app's data as one tar stream, which is all that version 0.2.0 knows. Both ends are clients of the destination's `relay`.
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, symlink } from "node:fs/promises";
import type { ClientRequest, IncomingMessage } from "node:http";
import { pipeline } from "node:stream/promises";
import { cleanText } from "@pi-controller/hosts";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { requestTo } from "../transfer/client.ts";
import type { Endpoint } from "../transfer/transfers.ts";
import { type AppData, escapeGlob } from "./app-data.ts";
import { type KeptLabel, type KeptSummary, keep, partsIn, withScratch } from "./kept.ts";

/** User names mean nothing here, since containers have their own. */
export const EXACT_COPY = [
  "--file=-",
  "--numeric-owner",
  "--xattrs",
  "--xattrs-include=*",
  "--blocking-factor=128",
];

/** Stops the app and sends its data. The stream ends properly only if tar has read everything. @throws MeshError */
export async function exportData(data: AppData, endpoint: Endpoint, signal: AbortSignal): Promise<void> {
  const parts = await data.parts("move");
  const unknown = parts.find(({ name }) => !/^(?:project|volumes\/[^/]+)$/.test(name));
  if (unknown !== undefined)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Version 0.2.0 cannot move ${unknown.path}. Upgrade the other nodes first`,
    );
  await data.stop();
  await withScratch(data, async (scratch) => {
    await mkdir(`${scratch}/volumes`);
    for (const { name, path } of parts) await symlink(path, `${scratch}/${name}`);
    // The dot makes tar follow these links, and no others.
    const members = parts.map(({ name }) => `${name}/.`);
    const skipped = parts.flatMap(({ excluded = [], name }) =>
      excluded.map((path) => `--exclude=${escapeGlob(`${name}/./${path}`)}`),
    );
    const request = requestTo(endpoint, { method: "PUT", signal });
    await withTar(
      ["--create", "--sparse", `--directory=${scratch}`, "--anchored", ...skipped, ...members],
      request,
      async (tar, exited) => {
        const sent = Promise.all([pipeline(tar.stdout, request, { end: false }), exited]).then(() =>
          request.end(),
        );
        await Promise.all([sent, responseTo(request)]);
      },
    );
  });
}

/** Receives an app's data as kept data. An incomplete stream leaves nothing behind. @throws MeshError */
export function importData(
  data: AppData,
  endpoint: Endpoint,
  label: KeptLabel,
  signal: AbortSignal,
): Promise<KeptSummary> {
  return withScratch(data, async (scratch) => {
    const received = `${scratch}/received`;
    await mkdir(received);
    const request = requestTo(endpoint, { method: "GET", signal });
    // Without `--ignore-zeros`, tar may exit before the stream has ended.
    const flags = ["--extract", "--same-permissions", "--ignore-zeros", `--directory=${received}`];
    await withTar(flags, request, async (tar, exited) => {
      await Promise.all([
        responseTo(request.end()).then((response) => pipeline(response, tar.stdin)),
        exited,
      ]);
    });
    return keep(data, await partsIn(received), label);
  });
}

/** @throws Error unless the status is 200 */
export async function responseTo(request: ClientRequest): Promise<IncomingMessage> {
  const [response] = (await once(request, "response")) as [IncomingMessage];
  if (response.statusCode !== 200)
    throw new Error(`the other node answered with status ${response.statusCode}`);
  return response;
}

/** @param messages a program's output, which may explain the error */
export function transferError(error: unknown, messages = errorMessage(error)): MeshError {
  if (error instanceof MeshError) return error;
  const code = /no space left/i.test(messages) ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE";
  return new MeshError(code, `The transfer of the app's data failed: ${errorMessage(error)}`);
}

/** Runs tar beside a request, and ends both afterwards. @param use gets a promise that rejects if tar fails */
async function withTar(
  flags: readonly string[],
  request: ClientRequest,
  use: (tar: ChildProcessWithoutNullStreams, exited: Promise<void>) => Promise<void>,
): Promise<void> {
  const tar = spawn("tar", [...EXACT_COPY, ...flags], { env: { PATH: process.env.PATH, LC_ALL: "C" } });
  let messages = "";
  tar.stderr.on("data", (chunk: Buffer) => {
    messages = (messages + chunk.toString()).slice(-600);
  });
  const exited = once(tar, "close").then(([code]) => {
    if (code !== 0) throw new Error(cleanText(messages).trim() || "tar was stopped");
  });
  // `use` sees the first error. Tearing down causes more.
  request.on("error", () => undefined);
  try {
    await use(tar, exited);
  } catch (error) {
    throw transferError(error, messages);
  } finally {
    request.destroy();
    tar.kill("SIGKILL");
    tar.stdout.destroy();
    await exited.catch(() => undefined);
  }
}
