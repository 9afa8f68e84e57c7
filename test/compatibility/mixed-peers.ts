// Meshes of mixed versions, made as users get them: a release sets the mesh up, and then some nodes are upgraded.
import { approve } from "../support/acts.ts";
import { MESH_NAME, type Peers } from "../support/meshes.ts";
import { allConnected, type Cleanup, PeerProcess } from "../support/peer-process.ts";
import { buildRelease } from "./build-release.ts";
import type { Release } from "./releases.ts";
import { type PeerChoices, startPeers } from "./start-peers.ts";

const NAMES = ["pi-a", "pi-b", "pi-c"];

/** Sets up a mesh in which every node runs a release. @returns the peers, once all are connected */
export async function startReleasedMesh<Count extends 2 | 3>(
  cleanup: Cleanup,
  release: Release,
  count: Count,
): Promise<Peers<Count>> {
  const { program } = await buildRelease(release);
  const choices = Array.from({ length: count }, () => ({ program }));
  const { peers } = await startPeers(cleanup, choices, NAMES);
  const [founder, ...others] = peers as [PeerProcess, ...PeerProcess[]];
  const access = await founder.claim(MESH_NAME);
  for (const peer of others) {
    const { body, status } = await approve(founder, peer);
    if (status >= 300) throw new Error(`Could not admit ${peer.name}: ${JSON.stringify(body)}`);
    peer.useAccess(access);
  }
  await allConnected(peers);
  return peers as Peers<Count>;
}

/** Restarts a node with today's program. @returns its new process, once that is connected to the others */
export function upgradePeer(
  cleanup: Cleanup,
  peer: PeerProcess,
  others: readonly PeerProcess[],
): Promise<PeerProcess> {
  return restartPeer(cleanup, peer, others, {});
}

/** Like `upgradePeer`, but with a choice of program. */
export async function restartPeer(
  cleanup: Cleanup,
  peer: PeerProcess,
  others: readonly PeerProcess[],
  choice: Pick<PeerChoices, "program">,
): Promise<PeerProcess> {
  await peer.kill("SIGTERM");
  const { access, dataDirectory, name } = peer;
  const flags = ["--no-mdns", ...others.flatMap(({ meshAddress }) => ["--join", meshAddress])];
  const started = cleanup.peer(await PeerProcess.start({ ...choice, access, dataDirectory, name, flags }));
  await allConnected([started, ...others]);
  return started;
}

/** @returns pi-a, which has been upgraded, and pi-b, which still runs the release */
export async function startMixedPair(cleanup: Cleanup, release: Release): Promise<Peers<2>> {
  const [a, b] = await startReleasedMesh(cleanup, release, 2);
  return [await upgradePeer(cleanup, a, [b]), b];
}
