import { cpSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { Trust, TrustStore, type TrustView } from "@pi-controller/trust";
import { expect } from "vitest";
import type { Cleanup, PeerProcess } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

/** Reads a peer's trust statements from a copy of its database. */
export function trustOf(cleanup: Cleanup, peer: PeerProcess): TrustView {
  const directory = cleanup.temporaryDirectory();
  for (const name of readdirSync(peer.dataDirectory).filter((file) => file.startsWith("trust.db"))) {
    cpSync(join(peer.dataDirectory, name), join(directory, name));
  }
  const store = TrustStore.open(directory);
  if (store === undefined) throw new Error(`${peer.name} belongs to no mesh`);
  const trust = Trust.load({ clock: systemClock(), logger: silentLogger, store }, { buildDateMs: 0 });
  void trust.close();
  return trust.view;
}

export async function connectionsOf(peer: PeerProcess): Promise<string[]> {
  return (await peer.mesh()).connections.map(({ node }) => node);
}

/** Waits until no peer has a node in its roster or a connection to it. */
export async function cutEverywhere(peers: readonly PeerProcess[], node: string): Promise<void> {
  await Promise.all(
    peers.map((peer) =>
      waitFor(
        `${peer.name} has cut it`,
        async () =>
          !(await connectionsOf(peer)).includes(node) && !(await peer.nodes()).some(({ id }) => id === node),
      ),
    ),
  );
}

/** Checks that a data directory holds neither the mesh's secrets nor the node's former id. */
export function expectWiped(directory: string, former: string): void {
  const names = readdirSync(directory);
  expect(names).not.toContain("trust.db");
  expect(names).not.toContain("documents");
  expect(names).not.toContain("document-clocks");
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    expect(readFileSync(join(entry.parentPath, entry.name)).includes(former), entry.name).toBe(false);
  }
}
