import { once } from "node:events";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { connect, type Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { PublicAccess } from "../acts/begun-upgrade.ts";
import { firewallState } from "../acts/firewall.ts";
import { sharesAddress } from "../acts/shared-address.ts";
import { systemProtection } from "../acts/system-protection.ts";
import { installedPeer } from "../acts/upgrade-peer.ts";
import { installedSystem } from "../acts/upgrade-system.ts";
import type { Host } from "../host.ts";
import { readInterfaces } from "../interfaces/interfaces.ts";
import { localAccess } from "../local/local-access.ts";
import type { SourceFile } from "../root-access.ts";
import {
  type Act,
  type Answer,
  acts,
  HELPER_SOCKET,
  MAX_ANSWER_BYTES,
  NO_HELPER,
  SocketReader,
  type Upload,
} from "./protocol.ts";

export interface HelperHostOptions {
  /** Where the helper listens; the place that the Debian package gives it when left out. */
  readonly socket?: string;
  /** For what everybody may read; this machine when left out. */
  readonly access?: PublicAccess;
}

/** Longer than any act takes. */
const SILENT_MS = 900_000;
const NO_ACCESS = "This peer has no access to the root helper: it must run in the group pi-controller";

type Files = Readonly<Partial<Record<Upload, SourceFile | null>>>;

/** This machine, by its root helper. */
export function helperHost({ socket = HELPER_SOCKET, access = localAccess() }: HelperHostOptions = {}): Host {
  const ask = <T>(act: Act, argument?: unknown, files: Files = {}) =>
    askHelper(socket, act, argument === undefined ? [] : [argument], files) as Promise<T>;
  // Most acts pass their argument on as it is.
  const passedOn = Object.fromEntries(acts.map((act) => [act, (argument?: unknown) => ask(act, argument)]));
  return {
    ...(passedOn as Pick<Host, Act>),
    facts: (ports = []) => ask("facts", ports),
    installK3s({ program, images, ...files }) {
      const named = { program: byName("program", program), images: byName("images", images) };
      return ask("installK3s", { ...files, ...named }, { program, images });
    },
    restoreK3s: ({ file, ...saved }) =>
      ask("restoreK3s", { ...saved, file: byName("data", file) }, { data: file }),
    upgradePeer({ package: file, before, ...upgrade }) {
      const named = { package: byName("package", file), before: byName("before", before) };
      return ask("upgradePeer", { ...upgrade, ...named }, { package: file, before });
    },
    // Everybody may read these: that starts no helper.
    firewall: () => firewallState(access),
    sharesAddress: () => sharesAddress(access),
    installedPeer: () => installedPeer(access),
    systemProtection: () => systemProtection(access),
    interfaces: () => readInterfaces(access),
    installedSystem: () => installedSystem(access),
  };
}

/** The helper learns of no path: it asks for the files by name. */
function byName(name: Upload, file: SourceFile | null): SourceFile | null {
  return file && { ...file, path: name };
}

async function askHelper(path: string, act: Act, args: readonly unknown[], files: Files): Promise<unknown> {
  const socket = await open(path);
  try {
    const reader = new SocketReader(socket);
    socket.write(`${JSON.stringify({ act, arguments: args })}\n`);
    for (;;) {
      const answer = (await reader.json(MAX_ANSWER_BYTES)) as Answer;
      if ("result" in answer) return answer.result;
      if ("error" in answer) {
        const { code, message, fields } = answer.error;
        throw new MeshError(code, message, fields === undefined ? {} : { fields });
      }
      await sendFile(socket, files[answer.send]?.path ?? "");
    }
  } catch (error) {
    if (error instanceof MeshError) throw error;
    throw new MeshError("UNAVAILABLE", "The root helper of this node ended in the middle of an act", {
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
  // Not more than was said, should it grow meanwhile.
  if (size > 0) await pipeline(createReadStream(path, { end: size - 1 }), socket, { end: false });
}

/** @throws MeshError UNAVAILABLE that says what to do when there is no helper, or it does not let this peer in */
async function open(path: string): Promise<Socket> {
  const socket = connect(path);
  // What breaks later is seen where the connection is read.
  socket.on("error", () => undefined);
  await once(socket, "connect").catch((error: unknown) => {
    const reason = errorCode(error) === "EACCES" ? NO_ACCESS : `This needs ${NO_HELPER}`;
    throw new MeshError("UNAVAILABLE", reason, { cause: error });
  });
  socket.setTimeout(SILENT_MS, () => socket.destroy());
  return socket;
}
