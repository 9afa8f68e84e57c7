import { Emitter, type Logger, seededRandom } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { AddressBook } from "../address-book.ts";
import { type ConnectionGater, openGater } from "../gating/ports.ts";
import type { DiscoveredPeer, Discovery, Network } from "../network.ts";
import { ScriptedGater } from "../testing/scripted-gater.ts";
import { SimulatedNetwork } from "../testing/simulated/index.ts";
import { connectionUse } from "./connection-use.ts";
import { Connector } from "./connector.ts";
import { neighbours } from "./neighbours.ts";

const SEED = 7;

interface TestPeer {
  readonly id: string;
  readonly connector: Connector;
  /** Its requests count as use. */
  readonly network: Network;
  readonly rawNetwork: Network;
  readonly connected: () => string[];
  readonly log: string[];
  readonly addressBook: AddressBook;
}

function simulation() {
  const clock = new VirtualClock();
  const random = seededRandom(SEED);
  const hub = new SimulatedNetwork({ clock, random });
  const rosterChanges = new Emitter<void>((error) => expect.unreachable(String(error)));

  /** A peer with its connector, started. It knows the addresses of the whole roster. */
  async function startPeer(
    id: string,
    roster: readonly string[],
    options: { join?: string[]; discovery?: Discovery; gater?: ConnectionGater; isBusy?: boolean } = {},
  ): Promise<TestPeer> {
    const log: string[] = [];
    const keep = (fields: object, message: string) => void log.push(`${message} ${JSON.stringify(fields)}`);
    const logger: Logger = { debug: keep, info: keep, warn: keep, error: keep };
    const addressBook = new AddressBook();
    const { discovery, gater = openGater, isBusy = false, ...connectorOptions } = options;
    const peer = hub.createPeer(id, { addressBook, gater, logger });
    for (const member of roster) addressBook.add(member, [hub.addressOf(member)]);
    const use = connectionUse(peer.network, peer.clock);
    const connector = new Connector(
      {
        lastUsedMs: (other) => use.lastUsedMs(other),
        isBusy: () => isBusy,
        network: peer.network,
        gater,
        ...(discovery === undefined ? {} : { discovery }),
        addressBook,
        clock: peer.clock,
        random,
        logger,
        members: () => roster,
        observeMembers: (listener) => rosterChanges.on(listener),
        lookUpHost: async (host) => {
          if (host === "nowhere") throw new Error("ENOTFOUND");
          // A name such as `peer-0000-peer-0001` resolves to both peers.
          return host.split(/-(?=peer)/).map((name) => hub.addressOf(name).split("/")[2] as string);
        },
      },
      connectorOptions,
    );
    const signal = new AbortController().signal;
    await peer.network.start(signal);
    await connector.start();
    const connected = () =>
      peer.network
        .status()
        .connections.map((connection) => connection.peer)
        .sort();
    return { id, connector, network: use.network, rawNetwork: peer.network, connected, log, addressBook };
  }

  return { clock, hub, rosterChanges, startPeer };
}

const names = (count: number) =>
  Array.from({ length: count }, (_, index) => `peer-${String(index).padStart(4, "0")}`);
const others = (all: readonly string[], self: string) => all.filter((name) => name !== self);

describe("Connector", () => {
  it("connects all members of a small roster within a second", async () => {
    const { clock, startPeer } = simulation();
    const roster = names(5);
    const peers = await Promise.all(roster.map((id) => startPeer(id, roster)));
    await clock.advance(1_000);
    for (const peer of peers) expect(peer.connected()).toEqual(others(roster, peer.id));
  });

  it("dials a member that is added after the mesh has settled", async () => {
    const { clock, hub, rosterChanges, startPeer } = simulation();
    const roster = names(2);
    const [first] = await Promise.all(roster.map((id) => startPeer(id, roster)));
    await startPeer("peer-0002", []);
    await clock.advance(30_000);
    roster.push("peer-0002");
    first?.addressBook.add("peer-0002", [hub.addressOf("peer-0002")]);
    rosterChanges.emit();
    await clock.advance(500);
    expect(first?.connected()).toEqual(["peer-0001", "peer-0002"]);
  });

  it("keeps a bounded number of connections in a large roster", async () => {
    const { clock, startPeer } = simulation();
    const roster = names(64);
    const peers = await Promise.all(roster.map((id) => startPeer(id, roster)));
    await clock.advance(120_000);
    for (const peer of peers) expect(peer.connected()).toEqual([...neighbours(peer.id, roster)].sort());
  });

  it("keeps the connection to a peer that is no neighbour until a minute after its last use", async () => {
    const { clock, startPeer } = simulation();
    const roster = names(40);
    const peers = await Promise.all(roster.map((id) => startPeer(id, roster)));
    await clock.advance(180_000);
    const [asker] = peers as [TestPeer];
    const other = peers.find(({ id }) => id !== asker.id && !asker.connected().includes(id)) as TestPeer;
    const answer = Promise.withResolvers<Uint8Array>();
    other.network.handle("test.poll", () => answer.promise);
    const polled = asker.network.request(other.id, "test.poll", new Uint8Array(), { timeoutMs: 300_000 });
    await clock.advance(200_000);
    answer.resolve(Uint8Array.of(1));
    await clock.advance(55_000);
    expect(await polled).toEqual(Uint8Array.of(1));
    expect(asker.connected()).toContain(other.id);
    await clock.advance(10_000);
    expect(asker.connected()).not.toContain(other.id);
  });

  it.each([
    [8, false],
    [1, true],
  ])("dials %i silent peers at a time if being busy is %s", async (dials, isBusy) => {
    const { clock, hub, startPeer } = simulation();
    const roster = names(20);
    for (const id of roster.slice(2)) {
      await startPeer(id, [id]);
      hub.powerOff(id);
    }
    await startPeer("peer-0001", roster.slice(0, 2));
    const peer = await startPeer("peer-0000", roster, { isBusy });
    await clock.advance(60_000);
    let [running, most] = [0, 0];
    const dial = peer.rawNetwork.dial.bind(peer.rawNetwork);
    peer.rawNetwork.dial = (...target) => {
      most = Math.max(most, ++running);
      return dial(...target).finally(() => running--);
    };
    await clock.advance(120_000);
    expect(most).toBe(dials);
  });

  it("reconnects promptly when a killed peer restarts", async () => {
    const { clock, hub, startPeer } = simulation();
    const roster = names(3);
    const [first] = await Promise.all(roster.map((id) => startPeer(id, roster)));
    await clock.advance(30_000);
    hub.kill("peer-0002");
    await clock.advance(60_000);
    expect(first?.connected()).toEqual(["peer-0001"]);
    await startPeer("peer-0002", roster);
    await clock.advance(12_000);
    expect(first?.connected()).toEqual(["peer-0001", "peer-0002"]);
  });

  it("reconnects within 15 s after a five-minute partition", async () => {
    const { clock, hub, startPeer } = simulation();
    const roster = names(5);
    const peers = await Promise.all(roster.map((id) => startPeer(id, roster)));
    await clock.advance(30_000);
    hub.partition([roster.slice(0, 2), roster.slice(2)]);
    await clock.advance(300_000);
    expect(peers[0]?.connected()).toEqual(["peer-0001"]);
    hub.healAll();
    await clock.advance(15_000);
    for (const peer of peers) expect(peer.connected()).toEqual(others(roster, peer.id));
  });

  it("waits for lower ids to dial, and then dials them itself, ring neighbours first", async () => {
    const { clock, startPeer } = simulation();
    for (const id of names(3)) await startPeer(id, []);
    const highest = await startPeer("peer-0003", names(4));
    await clock.advance(300);
    expect(highest.connected()).toEqual([]);
    await clock.advance(500);
    expect(highest.connected()).toEqual(["peer-0000", "peer-0002"]);
    await clock.advance(1_700);
    expect(highest.connected()).not.toContain("peer-0001");
    await clock.advance(2_000);
    expect(highest.connected()).toEqual(names(3));
  });

  it("retries a --join host until it responds, and logs each failure reason once", async () => {
    const { clock, startPeer } = simulation();
    const peer = await startPeer("peer-0000", [], { join: ["peer-0001:4101", "nowhere"] });
    await clock.advance(10_000);
    expect(peer.log.filter((line) => line.includes("connection refused"))).toHaveLength(1);
    expect(peer.log.filter((line) => line.includes("ENOTFOUND"))).toHaveLength(1);
    await startPeer("peer-0001", []);
    await clock.advance(20_000);
    expect(peer.connected()).toEqual(["peer-0001"]);
    expect(peer.log.some((line) => line.startsWith("Joined the mesh"))).toBe(true);
  });

  it("dials a --join target again when it disconnects without being in the roster", async () => {
    const { clock, startPeer } = simulation();
    await startPeer("peer-0001", []);
    const peer = await startPeer("peer-0000", [], { join: ["peer-0001:4101"] });
    // After a minute, the connection is closed as unneeded.
    await clock.advance(90_000);
    expect(peer.log.filter((line) => line.startsWith("Joined the mesh"))).toHaveLength(2);
  });

  it("joins through a host name that also resolves to itself and to a non-member", async () => {
    const { clock, startPeer } = simulation();
    const gater = new ScriptedGater("peer-0001");
    const join = ["peer-0000-peer-0001-peer-0002:4101"];
    await startPeer("peer-0001", []);
    const peer = await startPeer("peer-0000", [], { join, gater });
    await clock.advance(60_000);
    expect(peer.connected()).toEqual([]);
    expect(peer.log.filter((line) => line.startsWith("Cannot join the mesh"))).toHaveLength(1);
    await startPeer("peer-0002", []);
    await clock.advance(20_000);
    expect(peer.connected()).toEqual(["peer-0002"]);
  });

  it("dials discovered peers, and announces its own address", async () => {
    const { clock, hub, startPeer } = simulation();
    const discovery = new ScriptedDiscovery();
    await startPeer("peer-0001", []);
    const peer = await startPeer("peer-0000", [], { discovery });
    discovery.find({ peer: "peer-0001", addresses: [hub.addressOf("peer-0001")] });
    await clock.advance(1_000);
    expect(peer.connected()).toEqual(["peer-0001"]);
    expect(discovery.announced).toEqual([`${hub.addressOf("peer-0000")}/p2p/peer-0000`]);
  });

  it("ignores a discovered peer until it is allowed", async () => {
    const { clock, hub, startPeer } = simulation();
    const discovery = new ScriptedDiscovery();
    const gater = new ScriptedGater("peer-0001");
    const found = { peer: "peer-0001", addresses: [hub.addressOf("peer-0001")] };
    await startPeer("peer-0001", []);
    const peer = await startPeer("peer-0000", [], { discovery, gater });
    for (let round = 0; round < 5; round++) {
      discovery.find(found);
      await clock.advance(5_000);
    }
    expect(peer.connected()).toEqual([]);
    expect(peer.addressBook.addressesOf("peer-0001")).toEqual([]);
    gater.allow("peer-0001");
    discovery.find(found);
    await clock.advance(1_000);
    expect(peer.connected()).toEqual(["peer-0001"]);
  });

  it("forgets and stops dialling a member that is no longer allowed", async () => {
    const { clock, startPeer } = simulation();
    const roster = names(3);
    const gater = new ScriptedGater();
    const [peer] = await Promise.all([
      startPeer("peer-0000", roster, { gater }),
      startPeer("peer-0001", []),
      startPeer("peer-0002", []),
    ]);
    await clock.advance(5_000);
    expect(peer?.connected()).toEqual(["peer-0001", "peer-0002"]);
    gater.deny("peer-0001");
    await clock.advance(60_000);
    expect(peer?.connected()).toEqual(["peer-0002"]);
    expect(peer?.addressBook.addressesOf("peer-0001")).toEqual([]);
    expect(peer?.addressBook.addressesOf("peer-0002")).not.toEqual([]);
  });

  it("logs once that the --join target is not allowed, and joins when it is", async () => {
    const { clock, startPeer } = simulation();
    const gater = new ScriptedGater("peer-0001");
    await startPeer("peer-0001", []);
    const peer = await startPeer("peer-0000", [], { join: ["peer-0001:4101"], gater });
    await clock.advance(10 * 60_000);
    expect(peer.connected()).toEqual([]);
    expect(peer.log.filter((line) => line.includes("not allowed in this mesh"))).toHaveLength(1);
    expect(peer.log.some((line) => line.startsWith("Joined the mesh"))).toBe(false);
    gater.allow("peer-0001");
    await clock.advance(20_000);
    expect(peer.connected()).toEqual(["peer-0001"]);
    expect(peer.log.filter((line) => line.startsWith("Joined the mesh"))).toHaveLength(1);
  });

  it("eventually disconnects a peer that is not in the roster", async () => {
    const { clock, startPeer } = simulation();
    const peer = await startPeer("peer-0000", ["peer-0000"], { join: ["peer-0009"] });
    await startPeer("peer-0009", ["peer-0009"]);
    await clock.advance(20_000);
    expect(peer.connected()).toEqual(["peer-0009"]);
    await clock.advance(60_000);
    expect(peer.log.some((line) => line.startsWith("Closing a connection"))).toBe(true);
  });

  it("connects the remaining peers when most of a large roster is switched off", async () => {
    const { clock, startPeer } = simulation();
    const roster = names(80);
    const alive = ["peer-0000", "peer-0011", "peer-0037", "peer-0062"];
    const peers = await Promise.all(alive.map((id) => startPeer(id, roster)));
    await clock.advance(180_000);
    for (const peer of peers) expect(peer.connected(), `seed ${SEED}`).toEqual(others(alive, peer.id));
  });

  it("needs only its neighbours, plus substitutes for missing ones", async () => {
    const { clock, hub, startPeer } = simulation();
    const roster = names(40);
    const peers = await Promise.all(roster.map((id) => startPeer(id, roster)));
    const peer = peers[0] as TestPeer;
    await clock.advance(180_000);
    const near = [...neighbours(peer.id, roster)];
    expect(peer.connected()).toEqual(near.toSorted());
    const needed = () => others(roster, peer.id).filter((id) => peer.connector.isNeeded(id));
    expect(needed()).toEqual(near.toSorted());
    hub.kill(near[0] as string);
    await clock.advance(10_000);
    const standIns = peer.connected().filter((id) => !near.includes(id));
    expect(standIns).not.toEqual([]);
    expect(needed()).toEqual([...near, ...standIns].toSorted());
  });

  it("dials no peer after it has stopped", async () => {
    const { clock, startPeer } = simulation();
    const roster = names(2);
    const peer = await startPeer("peer-0000", roster);
    await peer.connector.stop();
    const other = await startPeer("peer-0001", ["peer-0001"]);
    await clock.advance(60_000);
    expect([...peer.connected(), ...other.connected()]).toEqual([]);
  });
});

/** Discovers the peers that the test specifies. */
class ScriptedDiscovery implements Discovery {
  readonly name = "discovery";
  announced: readonly string[] = [];
  readonly #listeners: ((peer: DiscoveredPeer) => void)[] = [];

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  announce(addresses: readonly string[]): void {
    this.announced = addresses;
  }

  observe(listener: (peer: DiscoveredPeer) => void): () => void {
    this.#listeners.push(listener);
    return () => undefined;
  }

  status(): [] {
    return [];
  }

  find(peer: DiscoveredPeer): void {
    for (const listener of this.#listeners) listener(peer);
  }
}
