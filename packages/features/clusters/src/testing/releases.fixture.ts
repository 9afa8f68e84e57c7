import { createHash } from "node:crypto";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { Documents, levelStore } from "@pi-controller/document";
import { MemoryEdits, TestSignatures } from "@pi-controller/feature/testing";
import { FilesMesh, type FilesNode } from "@pi-controller/files/testing";
import type { CallContext } from "@pi-controller/procedures";
import { seededRandom, silentLogger, startAll, stopAll, systemClock } from "@pi-controller/runtime";
import { type Releases, releasesFeature } from "../releases/feature.ts";

export const VERSION = "v1.37.2+k3s1";

/** An ELF program whose length matches its section headers. */
export function programFor(machine: number, bytes = 3_000_000): Buffer {
  const program = Buffer.alloc(bytes, `machine ${machine} `);
  program.fill(0, 0, 64).write("\x7fELF", 0, "latin1");
  program.writeUInt16LE(machine, 18);
  program.writeBigUInt64LE(BigInt(bytes - 640), 40);
  program.writeUInt16LE(64, 58);
  program.writeUInt16LE(10, 60);
  return program;
}

export const ARM64 = 183;
export const X64 = 62;
/** Random enough to be incompressible. */
export const images = zstdCompressSync(
  Buffer.concat(Array.from({ length: 5_000 }, (_, n) => createHash("sha256").update(String(n)).digest())),
);
export const hashOf = (content: Uint8Array) => createHash("sha256").update(content).digest("hex");

/** K3s' web site, on loopback. */
export class FakeWebsite {
  readonly files = new Map<string, Buffer>();
  readonly asked: string[] = [];
  /** Closes the connection after this many bytes of a file, once. */
  breakAfterBytes: number | undefined;
  /** Sends no more than the beginning of a file, and leaves the connection open. */
  isStalled = false;
  readonly #server: Server = createServer((request, response) => {
    const path = decodeURIComponent(request.url ?? "");
    this.asked.push(path);
    const content = this.files.get(path);
    if (content === undefined) return response.writeHead(404).end();
    const start = Number(/^bytes=(\d+)-$/.exec(request.headers.range ?? "")?.[1] ?? 0);
    const rest = content.subarray(start);
    response.writeHead(start === 0 ? 200 : 206, {
      "content-length": rest.byteLength,
      ...(start === 0
        ? {}
        : { "content-range": `bytes ${start}-${content.byteLength - 1}/${content.byteLength}` }),
    });
    if (this.isStalled && !path.endsWith(".txt")) return response.write(rest.subarray(0, 1_000));
    const end = this.breakAfterBytes;
    if (end === undefined || rest.byteLength <= end) return response.end(rest);
    this.breakAfterBytes = undefined;
    return response.write(rest.subarray(0, end), () => response.destroy());
  });

  async start(): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(0, "127.0.0.1", resolve));
    const channels = {
      data: [
        { id: "latest", latest: "v1.38.0+k3s1" },
        { id: "stable", latest: VERSION },
      ],
    };
    this.files.set("/channels", Buffer.from(JSON.stringify(channels)));
    const release = { "k3s-arm64": programFor(ARM64), "k3s-airgap-images-arm64.tar.zst": images };
    const sums = Object.entries(release).map(([name, content]) => `${hashOf(content)}  ${name}\n`);
    this.files.set(`/download/${VERSION}/sha256sum-arm64.txt`, Buffer.from(sums.join("")));
    for (const [name, content] of Object.entries(release)) {
      this.files.set(`/download/${VERSION}/${name}`, content);
    }
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

export interface ReleaseNode extends FilesNode {
  readonly releases: Releases;
  readonly importDirectory: string;
}

/** Nodes with files, documents and releases, and their own fake K3s site. */
export class ReleaseMesh {
  readonly website = new FakeWebsite();
  readonly #files = new FilesMesh();
  readonly #closing: (() => Promise<void>)[] = [];
  readonly #nodes: ReleaseNode[] = [];
  readonly users = new TestSignatures();

  async start(count: number): Promise<readonly ReleaseNode[]> {
    await this.website.start();
    for (const node of await this.#files.startMany(count)) await this.#add(node);
    return this.#nodes;
  }

  author(userName = "ada"): CallContext {
    return this.users.signer(userName);
  }

  async close(): Promise<void> {
    for (const close of this.#closing.toReversed()) await close();
    await this.#files.close();
    await this.website.stop();
  }

  async #add(node: FilesNode): Promise<void> {
    const directory = await mkdtemp(join(tmpdir(), "releases-"));
    const importDirectory = join(directory, "import");
    await mkdir(importDirectory);
    const clock = systemClock();
    const { gossip, network } = node;
    const documents = new Documents({
      network,
      gossip,
      clock,
      random: seededRandom(1),
      logger: silentLogger,
      store: levelStore({ directory: join(directory, "documents") }),
      reachablePeers: () => network.status().connections.map(({ peer }) => peer),
    });
    await documents.start(new AbortController().signal);
    const releases = releasesFeature(
      {
        clock,
        logger: silentLogger,
        settings: {
          k3sDownloadUrl: `${this.website.url}/download`,
          k3sChannelsUrl: `${this.website.url}/channels`,
        },
        files: node.store,
        documents,
        network,
        nodes: {
          self: node.id,
          all: () => this.#nodes.map(({ id }) => id),
          isAlive: () => true,
          nameOf: String,
        },
        signatures: this.users.forNode(),
        trust: this.users as never,
        now: () => clock.now(),
        ownEdits: new MemoryEdits(),
        confirm: async () => {},
        random: seededRandom(1),
        calls: { call: () => Promise.reject(new Error("No procedures are called")) },
      },
      {},
      {
        importDirectory,
        env: {},
      },
    );
    const services = [...(releases.storageServices ?? []), ...(releases.services ?? [])];
    await startAll(services, new AbortController().signal);
    this.#closing.push(async () => {
      await stopAll(services);
      await documents.stop();
      await rm(directory, { recursive: true, force: true });
    });
    this.#nodes.push({ ...node, releases, importDirectory });
  }
}
