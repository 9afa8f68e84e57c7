import { once } from "node:events";
import { closeSync, copyFileSync, openSync } from "node:fs";
import { join } from "node:path";
import { type Client, createClient } from "@pi-controller/client";
import type { NodeId } from "@pi-controller/schema";
import { askAt, type MeshAccess } from "../../../scripts/mesh-setup.ts";
import { allAlive, type BundledPeer, BundledPeers, type Place } from "../../support/bundled-peers.ts";
import type { Cleanup } from "../../support/peer-process.ts";

const MEMBER_NAMES = ["pi-a", "pi-b", "pi-c", "pi-d", "pi-e"];

/** A peer that runs from the start to the end, and is measured. */
export interface Member extends BundledPeer, Place {
  readonly id: NodeId;
  readonly client: Client;
}

export interface SoakMesh {
  readonly members: readonly Member[];
  readonly access: MeshAccess;
  /** Starts the sixth peer, or ends it with the signal if it is running. */
  toggleVisitor(signal: NodeJS.Signals): Promise<void>;
}

/** @param logDirectory gets one log for each peer */
export async function startSoakMesh(cleanup: Cleanup, logDirectory: string): Promise<SoakMesh> {
  const directory = cleanup.temporaryDirectory("pi-controller-soak-");
  const peers = new BundledPeers(directory);
  const visitors = new BundledPeers(directory);
  cleanup.add(() => peers.kill());
  cleanup.add(() => visitors.kill());
  const start = (group: BundledPeers, place: Place, node = process.execPath): Promise<BundledPeer> => {
    const log = openSync(join(logDirectory, `${place.name}.log`), "a");
    const env = { PI_CONTROLLER_BOARD: "simulated-pi-4" };
    return group
      .start(place, { launchedNode: node, env, log, logLevel: "info" })
      .finally(() => closeSync(log));
  };

  const places: Place[] = [];
  for (const name of MEMBER_NAMES) places.push(await peers.place(name));
  const visitorPlace = await peers.place("visitor");
  const access = await peers.makeMesh([...places, visitorPlace]);
  const members: Member[] = [];
  for (const place of places) {
    // Processes that run the same binary share its pages, which would lower their PSS.
    const node = join(directory, `node-${place.name}`);
    copyFileSync(process.execPath, node);
    const peer = await start(peers, place, node);
    const { node: id } = (await askAt(peer.url)("/api/v1/session")).body as { readonly node: NodeId };
    const client = createClient({ baseUrl: peer.url, credentials: { bearer: access.apiToken } });
    members.push({ ...place, ...peer, id, client });
  }
  await allAlive(members, access);

  let visitor: BundledPeer | undefined;
  return {
    members,
    access,
    async toggleVisitor(signal) {
      const running = visitor;
      visitor = undefined;
      if (running === undefined) {
        // A start that timed out has left its process behind.
        visitors.kill();
        visitor = await start(visitors, visitorPlace);
      } else if (running.child.kill(signal)) await once(running.child, "exit");
      else throw new Error("The visitor had ended by itself");
    },
  };
}
