import { Documents } from "@pi-controller/document";
import { type DiskSnapshot, SimulatedStore } from "@pi-controller/document/simulated";
import { AddressBook } from "@pi-controller/mesh";
import { EnforcedSettings } from "@pi-controller/pins/testing";
import { NodeDirectory, selfRegistration } from "@pi-controller/roster";
import { silentLogger } from "@pi-controller/runtime";
import { selfReportSigner, Trust, TrustReplicator } from "@pi-controller/trust";
import { mergeUpdates } from "yjs";
import { sealOf } from "../../../peer/src/member/own-seal.ts";
import { simulatedPi } from "../../simulation/world/compose-peer.ts";
import type { SimulatedMachine } from "../../simulation/world/simulated-machine.ts";
import type { World } from "../../simulation/world/world.ts";

type Content = DiskSnapshot["content"];

/** The logs of the mesh document and of a store's own metadata. */
const MESH = "mesh";
const STORAGE = "storage";

/**
 * Writes to the machines' disks what they would hold after all had run and met. Each one registers itself
 * in isolation, the first one records the members, and then all receive everyone's writes.
 *
 * @returns the size in bytes of the mesh document and of all others
 */
export async function prepareDisks(
  world: World,
  machines: readonly SimulatedMachine[],
): Promise<{ readonly meshBytes: number; readonly nodeBytes: number }> {
  const [first] = machines;
  if (first === undefined) throw new RangeError("A mesh has a machine at least");
  const trust = trustOf(world, first);
  for (const machine of machines) await register(world, machine, trust);
  await trust.close();
  const own = machines.map(({ disk }) => disk.logs);
  const mesh = mergeUpdates(own.flatMap((logs) => [...(logs.get(MESH) ?? [])]));
  const nodes = own.flatMap((logs) => [...logs].filter(([log]) => log !== MESH && log !== STORAGE));
  for (const { disk } of machines) {
    const storage = disk.logs.get(STORAGE)?.at(-1);
    if (storage === undefined) throw new Error("A store that was opened has an epoch");
    const snapshot = disk.snapshot();
    const { content } = snapshot;
    content.apply([{ kind: "replace", log: MESH, entry: mesh }]);
    for (const [log, entries] of nodes) replace(content, log, entries);
    disk.restore({ ...snapshot, content });
  }
  const nodeBytes = nodes.reduce((sum, [, entries]) => sum + bytesOf(entries), 0);
  return { meshBytes: mesh.length, nodeBytes };
}

function replace(content: Content, log: string, [first, ...rest]: readonly Uint8Array[]): void {
  if (first === undefined) return;
  content.apply([
    { kind: "replace", log, entry: first },
    ...rest.map((entry) => ({ kind: "append" as const, log, entry })),
  ]);
}

function bytesOf(entries: readonly Uint8Array[]): number {
  return entries.reduce((sum, { length }) => sum + length, 0);
}

function trustOf(world: World, { trustDisk }: SimulatedMachine): Trust {
  const { clock } = world;
  const store = trustDisk.open();
  if (store === undefined) throw new Error("Each machine belongs to the mesh");
  return Trust.load({ clock, logger: silentLogger, store }, { buildDateMs: 0 });
}

/** As a machine does that starts for the first time, under a name of its own. */
async function register(world: World, machine: SimulatedMachine, trust: Trust): Promise<void> {
  const { clock } = world;
  machine.boardSeed = machine.index;
  const random = world.random(`registration ${machine.index}`);
  const common = { clock, random, logger: silentLogger };
  const { network, gossip } = world.hub.createPeer(machine.id, { ...common, addressBook: new AddressBook() });
  const store = new SimulatedStore({ disk: machine.disk });
  const documents = new Documents({
    ...common,
    network,
    gossip,
    store,
    isAlone: () => true,
    reachablePeers: () => [],
  });
  const done = Promise.withResolvers<void>();
  const registration = selfRegistration(
    {
      ...common,
      network,
      documents,
      directory: new NodeDirectory({
        ...common,
        documents,
        members: { has: (id) => trust.view.members.has(id), observe: (listener) => trust.observe(listener) },
        signer: selfReportSigner(machine.node.privateKey),
      }),
      // Its last action is to announce that it has started.
      events: { emit: (type: string) => type === "cluster.node.started" && done.resolve() } as never,
      board: () => simulatedPi(common, machine.boardSeed).detect(),
    },
    {
      name: `raspberrypi-${machine.index}`,
      version: "1.0.0",
      bootEpoch: machine.nextBootEpoch(),
      isAlone: () => true,
      apiUrls: () => [world.apis.originOf(machine)],
    },
  );
  const trusted = { ...common, trust, document: documents.mesh };
  const replicator = new TrustReplicator(trusted);
  const { signal } = new AbortController();
  for (const service of [documents, network, registration]) await service.start(signal);
  await done.promise;
  // What features write at their first start. Otherwise all peers would write it at once, and send it to all others.
  await new EnforcedSettings({ own: documents.own, seal: sealOf(machine.node.privateKey) }).mark();
  // It records all missing entries, after a short delay.
  if (machine.index === 0) await replicator.start();
  if (machine.index === 0) await clock.advance(60_000);
  await registration.stop();
  if (machine.index === 0) await replicator.stop();
  await documents.stop();
  world.hub.kill(machine.id);
}
