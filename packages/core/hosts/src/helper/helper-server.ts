import type { Server, Socket } from "node:net";
import { SerialQueue } from "@pi-controller/runtime";
import { MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { hostWith } from "../acts/host-with.ts";
import type { K3sConfiguration, K3sFiles } from "../host-types.ts";
import type { OpenSource } from "../local/local-access.ts";
import type { PeerUpgrade } from "../peer-types.ts";
import type { RootAccess, SourceFile } from "../root-access.ts";
import {
  type Act,
  type Answer,
  acts,
  MAX_LINE_BYTES,
  MAX_UPLOAD_BYTES,
  SocketReader,
  uploads,
} from "./protocol.ts";

export interface HelperServerComponents {
  /** The machine, with files that come from where `openSource` says. */
  readonly access: (openSource: OpenSource) => RootAccess;
  /** Writes one line about each act. */
  readonly journal: (line: string) => void;
  /** Called whenever the last connection has ended. */
  readonly onIdle: () => void;
}

export interface HelperServerOptions {
  /** For a caller to say what it wants. */
  readonly requestWithinMs: number;
  /** For all files of an act. */
  readonly uploadWithinMs: number;
  readonly maxConnections: number;
}

export const helperServerOptions: HelperServerOptions = {
  requestWithinMs: 5_000,
  uploadWithinMs: 600_000,
  maxConnections: 16,
};

const requestSchema = z.strictObject({ act: z.enum(acts), arguments: z.array(z.unknown()).max(1) });
const uploadSchema = z.strictObject({ bytes: z.int().min(0).max(MAX_UPLOAD_BYTES) });
/** Asked again and again: the journal has each of them once in the life of the helper. */
const QUESTIONS: ReadonlySet<Act> = new Set([
  "facts",
  "readHotspotLeases",
  "k3s",
  "k3sVolumes",
  "readLog",
  "kubeconfig",
  "nodeKubeconfig",
  "listeners",
  "readK3sSnapshot",
]);

/** Does the acts of a host for any process that may connect to the server. */
export function serveHelper(
  server: Server,
  { access, journal, onIdle }: HelperServerComponents,
  { requestWithinMs, uploadWithinMs, maxConnections }: HelperServerOptions = helperServerOptions,
): { isIdle(): boolean } {
  const changes = new SerialQueue();
  const told = new Set<Act>();
  let connections = 0;
  server.on("connection", (socket) => {
    connections++;
    void converse(socket).finally(() => {
      socket.destroy();
      connections--;
      if (connections === 0) onIdle();
    });
  });
  return { isIdle: () => connections === 0 };

  /** Never rejects. */
  async function converse(socket: Socket): Promise<void> {
    socket.on("error", () => undefined);
    const reader = new SocketReader(socket);
    let limit = setTimeout(() => socket.destroy(), requestWithinMs);
    const say = (answer: Answer) => socket.write(`${JSON.stringify(answer)}\n`);
    try {
      if (connections > maxConnections) {
        throw new MeshError("RESOURCE_EXHAUSTED", "Too many acts are under way on this machine", {
          retryAfterMs: 1_000,
        });
      }
      const request = parseInput(requestSchema, await reader.json(MAX_LINE_BYTES), "request");
      clearTimeout(limit);
      const receive = async function* ({ path }: SourceFile) {
        const send = parseInput(z.enum(uploads), path, "file to send");
        limit = setTimeout(() => socket.destroy(), uploadWithinMs);
        say({ send });
        const { bytes } = parseInput(uploadSchema, await reader.json(MAX_LINE_BYTES), "file");
        yield* reader.bytes(bytes);
        clearTimeout(limit);
      };
      say({ result: (await doAct(request.act, request.arguments, receive)) ?? null });
    } catch (error) {
      say({ error: failureOf(error) });
    }
    clearTimeout(limit);
    socket.end();
    limit = setTimeout(() => socket.destroy(), requestWithinMs);
    await reader.discard().catch(() => undefined);
    clearTimeout(limit);
  }

  async function doAct(act: Act, args: readonly unknown[], openSource: OpenSource): Promise<unknown> {
    const host = hostWith(access(openSource), changes);
    try {
      const result = await (host[act] as (...args: readonly unknown[]) => Promise<unknown>)(...args);
      if (!QUESTIONS.has(act) || !told.has(act)) journal(`${act}${detailsOf(act, args)}: done`);
      told.add(act);
      return result;
    } catch (error) {
      // As JSON: what the caller has sent may be in it, line ends too.
      journal(`${act}: refused or failed: ${JSON.stringify(String(error)).slice(0, 500)}`);
      throw error;
    }
  }
}

/** What an admin wants to know of an act that was done; no secrets. */
function detailsOf(act: Act, [argument]: readonly unknown[]): string {
  if (act === "installK3s") {
    const { version, program } = argument as K3sFiles;
    return ` ${version}, SHA-256 ${program.sha256}`;
  }
  if (act === "upgradePeer") {
    const { package: file, version } = argument as PeerUpgrade;
    return ` ${version}, SHA-256 ${file.sha256}`;
  }
  if (act === "configureK3s") {
    const { role, joinUrl } = argument as K3sConfiguration;
    return ` as ${role}${joinUrl === null ? "" : ` of ${joinUrl}`}`;
  }
  return typeof argument === "string" || typeof argument === "number" ? ` ${argument}` : "";
}

function failureOf(error: unknown) {
  if (!(error instanceof MeshError))
    return { code: "INTERNAL", message: "The helper failed; see its journal" } as const;
  const { code, message, details } = error;
  return { code, message, ...(details.fields === undefined ? {} : { fields: details.fields }) };
}
