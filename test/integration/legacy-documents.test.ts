// A mesh of version 0.1.0 is upgraded node by node, and one node rolls back, while all three write to their documents.
// Features: pins
import { cpSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { levelStore } from "@pi-controller/document";
import type { GpioView } from "@pi-controller/pins/contract";
import { describe, expect, it } from "vitest";
import { type AnnouncedDocument, nodeLog } from "../../packages/core/document/src/names.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { buildRelease } from "../compatibility/build-release.ts";
import { restartPeer, startReleasedMesh } from "../compatibility/mixed-peers.ts";
import { legacyRelease } from "../compatibility/releases.ts";
import { nodeOf } from "../support/acts.ts";
import { type Cleanup, type PeerProcess, withCleanup } from "../support/peer-process.ts";
import { clientOf, reserveOutput, tokenOf } from "../support/pins.ts";
import { storedDocuments } from "../support/stored-documents.ts";
import { waitFor } from "../support/wait.ts";

const TIMEOUT_MS = 600_000;

/** Reads a copy of a running peer's store. Throws if the peer wrote during the copy, so call it within `waitFor`. */
async function documentsOf({ dataDirectory }: PeerProcess) {
  return withCleanup(async (cleanup) => {
    const directory = cleanup.temporaryDirectory();
    cpSync(join(dataDirectory, "documents"), directory, { recursive: true });
    const store = levelStore({ directory });
    await store.open();
    cleanup.add(() => store.close());
    const logs = new Map<string, readonly Uint8Array[]>();
    for await (const { log, entries } of store.read()) logs.set(log, entries);
    return storedDocuments(logs);
  });
}

/** A mesh of three whose nodes change their programs. */
class Mesh {
  readonly #cleanup: Cleanup;
  readonly #peers: PeerProcess[];
  /** Each node's reservation from the last round. */
  readonly #reserved = new Map<string, GpioView>();
  #round = 0;

  constructor(cleanup: Cleanup, peers: PeerProcess[]) {
    this.#cleanup = cleanup;
    this.#peers = peers;
  }

  /** @param program today's peer if omitted */
  async restart(index: number, program?: readonly string[]): Promise<void> {
    const others = this.#peers.toSpliced(index, 1);
    this.#peers[index] = await restartPeer(
      this.#cleanup,
      this.#peer(index),
      others,
      program ? { program } : {},
    );
  }

  /** Each node sets a label and replaces its reservation. Resolves once all show that, and have stored the same. */
  async writeAndAgree(): Promise<void> {
    const round = String(++this.#round);
    for (const peer of this.#peers) {
      const node = await nodeOf(peer);
      const client = clientOf(peer);
      expect((await peer.send("PUT", `/api/v2/nodes/${node}`, { labels: { round } })).status).toBe(200);
      const previous = this.#reserved.get(node);
      if (previous !== undefined) await client.gpio.release(previous.id, { token: tokenOf(previous) });
      this.#reserved.set(node, await reserveOutput(client, node, "GPIO17", { ttlMs: null }));
    }
    const expected = [[round, round, round], [...this.#reserved.values()].map(({ id }) => id).toSorted()];
    for (const peer of this.#peers) {
      await waitFor(`${peer.name} shows round ${round}`, async () => {
        const labels = (await peer.nodes()).map((node) => node.labels["round"]);
        const { items } = await clientOf(peer).gpio.list();
        return isDeepStrictEqual([labels, items.map(({ id }) => id).toSorted()], expected);
      });
    }
    await waitFor(`all have stored the same after round ${round}`, async () => {
      const stores = await Promise.all(this.#peers.map(documentsOf));
      const prints = stores.map((store) =>
        [...store].map(([log, each]) => `${log} ${each.digest()} ${each.checksum()}`),
      );
      return new Set(prints.map((lines) => lines.toSorted().join())).size === 1;
    });
    for (const { log } of this.#peers)
      expect(log).not.toMatch(/had a newer copy|forged copy|conflicting copies|is undone|Reverting changes/);
  }

  /** What a node's entry in the mesh document says, and whether it names the node's current generation. */
  async entry(index: number): Promise<{ readonly follows: boolean; readonly isCurrent: boolean }> {
    const peer = this.#peer(index);
    const node = await nodeOf(peer);
    const documents = await waitFor(`the store of ${peer.name} can be read`, () => documentsOf(peer));
    const entry = JSON.parse(documents.get("mesh")?.record("documents", node) ?? "") as AnnouncedDocument;
    return { follows: entry.follows === true, isCurrent: documents.has(nodeLog(node, entry.guid)) };
  }

  #peer(index: number): PeerProcess {
    return this.#peers[index] as PeerProcess;
  }
}

describe.skipIf(skipWithout(capabilities.history))(
  `the documents of a mesh with ${legacyRelease.commit}`,
  () => {
    it("stay in sync while its nodes are upgraded, and after a rollback", {
      timeout: TIMEOUT_MS,
    }, async () => {
      await withCleanup(async (cleanup) => {
        const mesh = new Mesh(cleanup, await startReleasedMesh(cleanup, legacyRelease, 3));
        await mesh.restart(0);
        await mesh.restart(1);
        await mesh.writeAndAgree();
        expect(await mesh.entry(2), "the older node").toEqual({ follows: false, isCurrent: true });
        expect(await mesh.entry(0), "beside an older node").toEqual({ follows: true, isCurrent: true });
        await mesh.restart(0);
        await mesh.writeAndAgree();
        expect(await mesh.entry(0), "after a restart beside it").toEqual({ follows: true, isCurrent: true });

        await mesh.restart(2);
        await mesh.writeAndAgree();
        expect((await mesh.entry(2)).follows, "the upgraded node").toBe(true);
        await mesh.restart(0);
        await mesh.writeAndAgree();
        expect(await mesh.entry(0), "after the upgrade").toEqual({ follows: true, isCurrent: false });

        await mesh.restart(2, (await buildRelease(legacyRelease)).program);
        await mesh.writeAndAgree();
        expect(await mesh.entry(2), "the node that rolled back").toEqual({ follows: false, isCurrent: true });
        expect(await mesh.entry(0), "after the rollback").toEqual({ follows: true, isCurrent: true });
      });
    });
  },
);
