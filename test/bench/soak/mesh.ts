import { once } from "node:events";
import { closeSync, copyFileSync, openSync } from "node:fs";
import { join } from "node:path";
import { createKit, scheduleBackups } from "@pi-controller/backups/contract";
import { type Client, createClient } from "@pi-controller/client";
import type { NodeId } from "@pi-controller/schema";
import { askAt, type MeshAccess } from "../../../scripts/mesh-setup.ts";
import {
  allAlive,
  type BundledPeer,
  BundledPeers,
  type Place,
  type StartOptions,
} from "../../support/bundled-peers.ts";
import { freePort } from "../../support/free-ports.ts";
import type { Cleanup } from "../../support/peer-process.ts";
import { type House, installHouse } from "../house/install.ts";
import { BOARD } from "../house/rooms.ts";

const MEMBER_NAMES = ["pi-a", "pi-b", "pi-c", "pi-d", "pi-e"];
const KEPT_BACKUPS = 2;

/** A peer that runs from the start to the end, and is measured. */
export interface Member extends BundledPeer, Place {
  readonly id: NodeId;
  readonly client: Client;
  readonly inspectorPort: number;
}

export interface SoakMesh {
  readonly members: readonly Member[];
  readonly access: MeshAccess;
  readonly house: House;
  /** The mesh's root certificate, in PEM format. */
  readonly root: string;
  /** Starts the sixth peer, or ends it with the signal if it is running. */
  toggleVisitor(signal: NodeJS.Signals): Promise<void>;
}

/**
 * Starts five members, gives each a room of the house, and turns backups on.
 *
 * @param logDirectory gets one log for each peer
 */
export async function startSoakMesh(cleanup: Cleanup, logDirectory: string): Promise<SoakMesh> {
  const directory = cleanup.temporaryDirectory("pi-controller-soak-");
  const peers = new BundledPeers(directory, BOARD);
  const visitors = new BundledPeers(directory, BOARD);
  cleanup.add(() => peers.kill());
  cleanup.add(() => visitors.kill());
  const start = (group: BundledPeers, place: Place, options: StartOptions = {}): Promise<BundledPeer> => {
    const log = openSync(join(logDirectory, `${place.name}.log`), "a");
    return group
      .start(place, { launchedNode: process.execPath, ...options, log, logLevel: "info" })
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
    const inspectorPort = await freePort();
    const env = { NODE_OPTIONS: `--inspect=127.0.0.1:${inspectorPort}` };
    const peer = await start(peers, place, { launchedNode: node, env });
    const { node: id } = (await askAt(peer.url)("/api/v2/session")).body as { readonly node: NodeId };
    const client = createClient({ baseUrl: peer.url, credentials: { bearer: access.apiToken } });
    members.push({ ...place, ...peer, id, client, inspectorPort });
  }
  await allAlive(members, access);
  const { client, url } = members[0] as Member;
  const house = await installHouse(
    cleanup,
    client,
    members.map(({ id }) => id),
  );
  await client.call(createKit, { password: access.password });
  await client.call(scheduleBackups, { everyHours: 24, keep: KEPT_BACKUPS });

  let visitor: BundledPeer | undefined;
  return {
    members,
    access,
    house,
    root: await (await fetch(`${url}/root.pem`)).text(),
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
