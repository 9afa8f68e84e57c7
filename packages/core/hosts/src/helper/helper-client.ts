import { once } from "node:events";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { localAccess } from "../local/local-access.ts";
import type { SourceFile, UnprivilegedAccess } from "../root-access.ts";
import { createClient, type PrivilegedAction, type RootActionSet, type RootClient } from "../root-action.ts";
import { type Answer, HELPER_SOCKET, MAX_ANSWER_BYTES, NO_HELPER, SocketReader } from "./protocol.ts";

export interface HelperClientOptions {
  /** Defaults to the socket that the Debian package sets up. */
  readonly socket?: string;
  /** Used for the actions that need no root. Defaults to this machine. */
  readonly access?: UnprivilegedAccess;
}

/** Longer than any action takes. */
const SILENT_MS = 900_000;
const NO_ACCESS = "This peer has no access to the root helper: it must run in the group pi-controller";

interface Request {
  readonly argument: unknown;
  /** Local paths of the files that the helper may request, by name. */
  readonly files: ReadonlyMap<string, string>;
}

/** Creates a client that runs actions on this machine through its root helper. */
export function helperClient<Set extends RootActionSet>(
  set: Set,
  { socket = HELPER_SOCKET, access = localAccess() }: HelperClientOptions = {},
): RootClient<Set> {
  return createClient(set, async (action, argument, name) =>
    action.needsRoot ? callHelper(socket, name, requestFor(action, argument)) : action.run(access),
  );
}

/** Replaces the path of each file with its upload name, because the helper accepts no paths. */
function requestFor({ uploads }: PrivilegedAction, argument: unknown): Request {
  const files = new Map<string, string>();
  let sent = argument;
  for (const [field, name] of Object.entries(uploads)) {
    const fields = sent as Readonly<Record<string, SourceFile | null>>;
    const file = fields[field];
    if (!file) continue;
    files.set(name, file.path);
    sent = { ...fields, [field]: { ...file, path: name } };
  }
  return { argument: sent, files };
}

async function callHelper(path: string, name: string, { argument, files }: Request): Promise<unknown> {
  const socket = await open(path);
  try {
    const reader = new SocketReader(socket);
    socket.write(`${JSON.stringify({ act: name, arguments: argument === undefined ? [] : [argument] })}\n`);
    for (;;) {
      const answer = (await reader.json(MAX_ANSWER_BYTES)) as Answer;
      if ("result" in answer) return answer.result;
      if ("error" in answer) {
        const { code, message, fields } = answer.error;
        throw new MeshError(code, message, fields === undefined ? {} : { fields });
      }
      await sendFile(socket, files.get(answer.send) ?? "");
    }
  } catch (error) {
    if (error instanceof MeshError) throw error;
    throw new MeshError("UNAVAILABLE", "This node's root helper exited in the middle of an action", {
      cause: error,
    });
  } finally {
    socket.destroy();
  }
}

async function sendFile(socket: Socket, path: string): Promise<void> {
  const { size } = await stat(path).catch(() => {
    throw new MeshError("NOT_FOUND", `There is no file ${path} on this node`);
  });
  socket.write(`${JSON.stringify({ bytes: size })}\n`);
  // Sends no more than was announced, even if the file grows.
  if (size > 0) await pipeline(createReadStream(path, { end: size - 1 }), socket, { end: false });
}

/** @throws MeshError UNAVAILABLE, with advice, if there is no helper or this peer may not connect */
async function open(path: string): Promise<Socket> {
  const socket = connect(path);
  // Later errors surface where the socket is read.
  socket.on("error", () => undefined);
  await once(socket, "connect").catch((error: unknown) => {
    const reason = errorCode(error) === "EACCES" ? NO_ACCESS : `This needs ${NO_HELPER}`;
    throw new MeshError("UNAVAILABLE", reason, { cause: error, manual: "guides/install" });
  });
  socket.setTimeout(SILENT_MS, () => socket.destroy());
  return socket;
}
