// What crosses the helper's socket. One connection an act; messages are JSON, one a line:
//   > {"act":"installK3s","arguments":[{...}]}
//   < {"send":"program"}                 the helper wants a file, if it does not have it
//   > {"bytes":68157440} and then so many bytes
//   < {"result":...} or {"error":{"code":...,"message":...,"fields":...}}

import type { Socket } from "node:net";
import { type ErrorCode, type FieldProblem, MeshError } from "@pi-controller/schema";
import type { Host } from "../host.ts";

export const HELPER_SOCKET = "/run/pi-controller-helper.sock";
/** What is missing, and how to get it: the end of a sentence for people. */
export const NO_HELPER =
  "the root helper, which is not running on this node: install the Debian package of Pi-Controller, or start pi-controller-helper.socket";

/** All that the helper does. */
export const acts = [
  "facts",
  "readLog",
  "readHotspotLeases",
  "enableMemoryCgroup",
  "setClock",
  "reboot",
  "protectSystem",
  "setInterface",
  "installK3s",
  "configureK3s",
  "startK3s",
  "stopK3s",
  "restartK3s",
  "setK3sAutoStart",
  "disableK3s",
  "removeK3s",
  "k3sVolumes",
  "deleteK3sVolumes",
  "k3s",
  "kubeconfig",
  "nodeKubeconfig",
  "offerDevices",
  "serverToken",
  "createAgentToken",
  "saveK3sSnapshot",
  "listeners",
  "tryFirewall",
  "keepFirewall",
  "changeFirewall",
  "removeFirewall",
  "shareAddress",
  "readK3sSnapshot",
  "removeK3sSnapshot",
  "restoreK3s",
  "upgradePeer",
  "keepPeer",
  "returnPeer",
  "upgradeSystem",
  "trySystem",
  "keepSystem",
  "returnSystem",
] as const satisfies readonly (keyof Host)[];
export type Act = (typeof acts)[number];

/** Files that can be sent along, by what stands for their path in the arguments. The caller names no path. */
export const uploads = ["program", "images", "package", "before", "data"] as const;
export type Upload = (typeof uploads)[number];

/** K3s' program has 70 MB, its images 200 MB. */
export const MAX_UPLOAD_BYTES = 2 * 2 ** 30;
export const MAX_LINE_BYTES = 65_536;
export const MAX_ANSWER_BYTES = 2 * 1_048_576;

export interface Failure {
  readonly code: ErrorCode;
  readonly message: string;
  readonly fields?: readonly FieldProblem[];
}

export type Answer = { readonly send: Upload } | { readonly result: unknown } | { readonly error: Failure };

const NEW_LINE = 10;

/** Reads lines and counted bytes from a socket, in turns. */
export class SocketReader {
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.#chunks = socket[Symbol.asyncIterator]();
  }

  /**
   * Reads one line of JSON.
   *
   * @throws MeshError INVALID_ARGUMENT for something else, or more than `maxBytes`; UNAVAILABLE when the other side is gone
   */
  async json(maxBytes: number): Promise<unknown> {
    let end = this.#rest.indexOf(NEW_LINE);
    while (end === -1) {
      if (this.#rest.length > maxBytes) {
        throw new MeshError("INVALID_ARGUMENT", `Expected a line of at most ${maxBytes} bytes`);
      }
      this.#rest = Buffer.concat([this.#rest, await this.#next()]);
      end = this.#rest.indexOf(NEW_LINE);
    }
    const line = this.#rest.toString("utf8", 0, end);
    this.#rest = this.#rest.subarray(end + 1);
    try {
      return JSON.parse(line);
    } catch {
      throw new MeshError("INVALID_ARGUMENT", "Expected a line of JSON");
    }
  }

  /** @throws MeshError UNAVAILABLE when the other side goes before it has sent all */
  async *bytes(count: number): AsyncGenerator<Uint8Array> {
    let left = count;
    while (left > 0) {
      const chunk = this.#rest.length > 0 ? this.#rest : await this.#next();
      this.#rest = chunk.subarray(left);
      left -= Math.min(left, chunk.length);
      yield chunk.subarray(0, chunk.length - this.#rest.length);
    }
  }

  /** Reads until the other side has nothing more to say: what it has not read of our answer would be lost otherwise. */
  async discard(): Promise<void> {
    this.#rest = Buffer.alloc(0);
    while ((await this.#chunks.next()).done !== true);
  }

  async #next(): Promise<Buffer> {
    const { done, value } = await this.#chunks.next();
    if (done === true)
      throw new MeshError("UNAVAILABLE", "The connection was closed in the middle of a message");
    return value;
  }
}
