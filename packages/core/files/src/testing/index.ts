import { createHash } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AddressBook, type Gossip, type Network } from "@pi-controller/mesh";
import { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import type { StoredFile, TransferOptions } from "../file-store.ts";
import { meshFileStore } from "../mesh-file-store.ts";

export interface FilesNode {
  readonly id: string;
  readonly path: string;
  readonly store: ReturnType<typeof meshFileStore>;
  readonly network: Network;
  readonly gossip: Gossip;
}

/** Nodes with real disks on a simulated network that runs in real time. */
export class FilesMesh {
  readonly #clock = systemClock();
  readonly #random = seededRandom(7);
  readonly #hub = new SimulatedNetwork({ clock: this.#clock, random: this.#random }, { latencyMs: 1 });
  readonly #nodes = new Map<string, FilesNode & { readonly addressBook: AddressBook }>();
  readonly #directories: string[] = [];
  /** The bytes that each node has sent in response to piece requests. */
  readonly sentBytes = new Map<string, number>();

  /** @param path the directory from an earlier run of the node */
  async start(id: string, path?: string): Promise<FilesNode> {
    const directory = path ?? (await this.#directory());
    const addressBook = new AddressBook();
    const { gossip, network } = this.#hub.createPeer(id, { addressBook, logger: silentLogger });
    const counted = this.#counted(network);
    const store = meshFileStore(
      {
        clock: this.#clock,
        logger: silentLogger,
        random: this.#random,
        network: counted,
        gossip,
        isMember: () => true,
        isAlive: () => true,
      },
      { path: directory, bootEpoch: 1, reservedBytes: 0 },
    );
    await store.start(new AbortController().signal);
    await network.start(new AbortController().signal);
    const node = { id, path: directory, store, network, gossip, addressBook };
    for (const other of this.#nodes.values()) {
      addressBook.add(other.id, other.network.status().addresses);
      other.addressBook.add(id, network.status().addresses);
      if (other.id !== id) await network.dial({ peer: other.id }, 1_000);
    }
    this.#nodes.set(id, node);
    return node;
  }

  async startMany(count: number): Promise<FilesNode[]> {
    const nodes: FilesNode[] = [];
    for (let index = 0; index < count; index++) nodes.push(await this.start(`node-${1_000 + index}`));
    return nodes;
  }

  /** Kills a node without notifying its peers. */
  kill(id: string): void {
    this.#hub.kill(id);
  }

  async close(): Promise<void> {
    for (const { network, store } of this.#nodes.values()) {
      await store.stop();
      await network.stop();
    }
    for (const directory of this.#directories) await rm(directory, { recursive: true, force: true });
  }

  async #directory(): Promise<string> {
    const directory = await mkdtemp(join(tmpdir(), "files-"));
    this.#directories.push(directory);
    return directory;
  }

  #counted(network: Network): Pick<Network, "self" | "request" | "handle" | "observe"> {
    return {
      self: network.self,
      handle: (method, handler) =>
        network.handle(method, async (request) => {
          const answer = await handler(request);
          if (method === "files.read") {
            this.sentBytes.set(network.self, (this.sentBytes.get(network.self) ?? 0) + answer.byteLength);
          }
          return answer;
        }),
      observe: (listener) => network.observe(listener),
      request: (peer, method, payload, options) => network.request(peer, method, payload, options),
    };
  }
}

/** Deterministic content for a seed, in which no two pieces are equal. */
export function contentOf(bytes: number, seed = 1): Buffer {
  const content = Buffer.alloc(bytes, `content ${seed} `);
  for (let offset = 0; offset + 8 <= bytes; offset += 4096) content.writeDoubleLE(offset + seed, offset);
  return content;
}

export function fileOf(content: Uint8Array): StoredFile {
  return { sha256: createHash("sha256").update(content).digest("hex"), bytes: content.byteLength };
}

export async function* chunksOf(content: Uint8Array, chunkBytes = 65_536): AsyncGenerator<Uint8Array> {
  for (let start = 0; start < content.byteLength; start += chunkBytes) {
    yield content.subarray(start, start + chunkBytes);
  }
}

export function patiently(): TransferOptions {
  return { signal: new AbortController().signal };
}

export const anySize = { maxBytes: 1e9 };
