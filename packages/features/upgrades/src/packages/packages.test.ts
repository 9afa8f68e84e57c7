import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Documents, levelStore } from "@pi-controller/document";
import { MemoryEdits, TestSignatures } from "@pi-controller/feature/testing";
import { FilesMesh, type FilesNode } from "@pi-controller/files/testing";
import { readPackage } from "@pi-controller/hosts/package";
import { writePeerPackage } from "@pi-controller/hosts/testing";
import { seededRandom, silentLogger, systemClock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { PackageCatalogue } from "./package-catalogue.ts";
import { PackageImporter } from "./package-importer.ts";

const users = new TestSignatures();
const author = users.signer("ada");

describe("Pi-Controller packages in a mesh", () => {
  let folder: string;
  let mesh: FilesMesh;
  let nodes: Awaited<ReturnType<typeof startNode>>[];
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), "pi-controller-packages-"));
    mesh = new FilesMesh();
    nodes = [];
    for (const node of await mesh.startMany(2)) nodes.push(await startNode(node));
  });
  afterEach(async () => {
    for (const node of nodes) await node.stop();
    await mesh.close();
    rmSync(folder, { recursive: true, force: true });
  });

  async function startNode({ id, gossip, network, store }: FilesNode) {
    const common = { clock: systemClock(), random: seededRandom(1), logger: silentLogger, network, gossip };
    const documents = new Documents({
      ...common,
      store: levelStore({ directory: join(folder, id) }),
      reachablePeers: () => network.status().connections.map(({ peer }) => peer),
    });
    await documents.start(new AbortController().signal);
    const calls = { call: () => Promise.reject(new Error("Nobody is asked")) };
    const catalogue = new PackageCatalogue({
      ...common,
      documents,
      files: store,
      nodes: { self: id, all: () => [id], isAlive: () => true, nameOf: String },
      calls,
      signatures: users.forNode(),
      trust: users as never,
      now: () => common.clock.now(),
      ownEdits: new MemoryEdits(),
      confirm: async () => {},
    });
    await catalogue.store.log.start();
    await catalogue.start();
    const own = {
      read: readPackage,
      installed: async () => {
        throw new MeshError("FAILED_PRECONDITION", "Not installed from a package");
      },
    };
    return {
      store,
      catalogue,
      add: new PackageImporter({ ...common, files: store, catalogue, packages: own, calls }),
      async stop() {
        await catalogue.stop();
        await catalogue.store.log.stop();
        await documents.stop();
      },
    };
  }

  const upload = (index: number, path: string) => {
    const content = readFileSync(path);
    const file = (async function* () {
      yield content;
    })();
    return nodes[index]?.add.upload({ bytes: content.length, content: file }, undefined, author);
  };

  it("are listed on all nodes after an upload, and removed from all disks when deleted", async () => {
    const [one, other] = nodes;
    const { path, sha256 } = writePeerPackage(folder, { version: "0.2.0", processor: "arm64" });
    const added = await upload(0, path);
    expect(added).toMatchObject({ version: "0.2.0", architecture: "arm64", sha256, addedBy: "ada" });
    await expect.poll(async () => (await other?.catalogue.confirmed())?.length).toBe(1);
    await other?.store.fetch({ sha256, bytes: added?.bytes ?? 0 }, { signal: new AbortController().signal });
    // Listed files survive a cleanup.
    expect(await other?.store.trim(0, () => false)).toEqual([]);
    await one?.catalogue.delete("0.2.0", author);
    await expect.poll(() => nodes.map(({ store }) => store.has(sha256))).toEqual([false, false]);
  });

  it("reject an upload of any other package, and leave no file behind", async () => {
    const { path } = writePeerPackage(folder, { name: "nginx", version: "1.2", processor: "arm64" });
    await expect(upload(0, path)).rejects.toThrow("but got nginx");
    expect(nodes[0]?.store.list()).toEqual([]);
    expect(nodes[0]?.catalogue.all()).toEqual([]);
  });
});
