import { join } from "node:path";
import { machineTime } from "../../peer/src/machine/machine-time.ts";
import { setupCodeIn } from "../../scripts/mesh-setup.ts";
import { startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { type Cleanup, PeerProcess, type PeerProcessOptions } from "../support/peer-process.ts";
import type { Names } from "./match.ts";

/** The release of K3s that recorded sessions install. */
const K3S_VERSION = "v1.37.2+k3s1";

export type PeerChoices = Pick<PeerProcessOptions, "env" | "flags" | "program" | "wrapper">;

export interface StartedPeers {
  readonly peers: readonly PeerProcess[];
  /** How to start each of them again, and the nodes that are still off. */
  readonly nodes: readonly PeerProcessOptions[];
  readonly names: Names;
}

/**
 * Starts peers that belong to no mesh, one for each item of `choices`.
 *
 * @returns the peers, and names for each: `pi-a-url`, `pi-a-address` (its mesh port) and `pi-a-code` (its set-up code)
 */
export async function startPeers(
  cleanup: Cleanup,
  choices: readonly PeerChoices[],
  peerNames: readonly string[] = ["pi-a", "pi-b"],
): Promise<StartedPeers> {
  const directory = cleanup.temporaryDirectory();
  // It is the same in both runs of a recording, but differs on every other machine.
  const names: Names = new Map([["boot-id", machineTime().bootId]]);
  const peers: PeerProcess[] = [];
  const nodes: PeerProcessOptions[] = [];
  for (const [index, chosen] of choices.entries()) {
    const name = peerNames[index] ?? "";
    const dataDirectory = join(directory, name);
    prepareForStandIn(dataDirectory, chosen.env);
    const node = { ...chosen, name, dataDirectory, flags: ["--no-mdns", ...(chosen.flags ?? [])] };
    const peer = cleanup.peer(await PeerProcess.start(node));
    names.set(`${name}-code`, await setupCodeIn(dataDirectory));
    names.set(`${name}-address`, peer.meshAddress);
    names.set(`${name}-url`, peer.url);
    peers.push(peer);
    nodes.push(node);
  }
  return { peers, nodes, names };
}

/**
 * Serves the stand-in for K3s.
 *
 * @param startMirror a release's own `startK3sMirror`, to get the stand-in that it was tested with
 * @returns the flags with which a peer downloads it
 */
export async function serveK3s(cleanup: Cleanup, startMirror = startK3sMirror): Promise<readonly string[]> {
  const mirror = await startMirror(cleanup.temporaryDirectory(), [K3S_VERSION]);
  cleanup.add(() => mirror.stop());
  return mirror.flags;
}
