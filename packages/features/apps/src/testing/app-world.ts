// What the machines of a test mesh share: a registry, the transfers between them, and the record of what their apps wrote.
import { hash, randomBytes } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { SavedApp } from "../root/snapshot-contents.ts";
import type { ListedBackup } from "../root/snapshot-tags.ts";
import type { Endpoint, TransferHandler, Transfers } from "../transfer/transfers.ts";

/** Something that a running app has acknowledged to its users. */
export interface Write {
  readonly serial: number;
  readonly node: string;
  /** The image of its service `web`. */
  readonly image: Image;
}
export type Data = readonly Write[];

export interface Image {
  readonly name: string;
  readonly id: string;
  readonly digest: string;
  /** It starts and writes, but never becomes healthy. */
  readonly isBroken: boolean;
}

export interface Snapshot extends SavedApp, ListedBackup {
  readonly data: Data;
}

export interface Session {
  readonly node: string;
  readonly handler: TransferHandler;
  /** A relay works once. Each end, once it has connected, tells whether it is still there. */
  readonly relay: { sender?: () => boolean; receiver?: () => boolean; data?: Data };
}

export class AppWorld {
  readonly clock: Clock;
  readonly writes: Write[] = [];
  /** The snapshots of each repository, newest first, by its password. */
  readonly repositories = new Map<string, Snapshot[]>();
  /** The open transfers, by token. */
  readonly sessions = new Map<string, Session>();
  /** By name, and by `REPOSITORY@DIGEST`. */
  readonly registry = new Map<string, Image>();
  isRegistryUp = true;
  /** The groups of node names that a partition separates from each other and from the rest. */
  sides: readonly (readonly string[])[] = [];
  /** Called at each instant at which a fault could change the outcome. */
  onStep: (node: string, what: string) => void = () => {};

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Points a name in the registry at a new image. */
  push(name: string, { isBroken = false } = {}): Image {
    const digestOf = (part: string) => `sha256:${hash("sha256", `${part} ${name} ${this.registry.size}`)}`;
    const image = { name, id: digestOf("id"), digest: digestOf("manifest"), isBroken };
    this.registry.set(name, image).set(pinnedOf(image), image);
    return image;
  }

  /** @param signal ends the node's transfers, which live in its peer */
  transfersOf(node: string, signal: AbortSignal): Transfers {
    return {
      open: async (handler) => {
        const token = randomBytes(32).toString("base64url");
        const { promise: ended, resolve } = Promise.withResolvers<void>();
        const forget = () => this.sessions.delete(token);
        if (!signal.aborted) this.sessions.set(token, { node, handler, relay: {} });
        signal.addEventListener("abort", forget);
        const close = () => {
          signal.removeEventListener("abort", forget);
          forget();
          resolve();
          return ended;
        };
        const certificate = "-----BEGIN CERTIFICATE-----";
        return { offer: { token, port: 4_180, certificate, addresses: ["192.0.2.1"] }, ended, close };
      },
      reach: async ({ addresses: [address = ""], ...access }) => {
        this.connect(node, access);
        return { ...access, address };
      },
    };
  }

  /** @throws MeshError UNAVAILABLE if the transfer has ended, or is beyond a partition */
  connect(from: string, { token }: Pick<Endpoint, "token">): Session {
    const session = this.sessions.get(token);
    const sideOf = (node: string) => this.sides.findIndex((side) => side.includes(node));
    if (session !== undefined && sideOf(session.node) === sideOf(from)) return session;
    throw new MeshError("UNAVAILABLE", "Cannot connect to the other node's transfer port");
  }
}

export function pinnedOf({ digest, name }: Image): string {
  return `${name.replace(/:.*/, "")}@${digest}`;
}

/** Stores the file by which a keeper tells that a repository exists. */
export async function initializeRepository({ handler }: Session): Promise<void> {
  const fields = { method: "POST", url: "/config", headers: { "content-length": "2" } };
  const request = Object.assign(Readable.from([Buffer.from("{}")]), fields);
  const response = {
    status: 0,
    writeHead: (status: number) => Object.assign(response, { status }),
    end() {},
  };
  await handler(request as unknown as IncomingMessage, response as unknown as ServerResponse);
  if (response.status !== 200) throw new MeshError("UNAVAILABLE", `The keeper answered ${response.status}`);
}
