import { Documents } from "@pi-controller/document";
import { SimulatedDisk, SimulatedStore } from "@pi-controller/document/simulated";
import { AddressBook, Membership, openGater } from "@pi-controller/mesh";
import { SimulatedNetwork, simulatedSigner } from "@pi-controller/mesh/simulated";
import { Emitter, seededRandom, silentLogger, type Unsubscribe } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { Board, Labels, NodeId } from "@pi-controller/schema";
import { EventLog, Events, MetricsExchange } from "@pi-controller/telemetry";
import { NodeDirectory } from "../directory.ts";
import type { Entry } from "../entries.ts";
import { manifest } from "../manifest.ts";
import { createMeshWatch } from "../mesh-watch.ts";
import { createNodes } from "../nodes.ts";
import type { MembersPort } from "../ports.ts";
import { createRoster } from "../roster.ts";
import { selfRegistration } from "../self-registration.ts";

const board: Board = {
  model: "Raspberry Pi 5 Model B Rev 1.0",
  family: "pi-5",
  revision: "d04170",
  architecture: "arm64",
  cpuCores: 4,
  memoryBytes: 8 * 2 ** 30,
  gpioChips: [],
  i2cBuses: [1],
  spiDevices: [],
  pwmChips: [],
  storage: [],
  operatingSystem: "Debian",
  kernel: "6.12",
  hostname: "raspberrypi",
  simulated: true,
};

interface PeerOptions {
  readonly name?: string;
  readonly firstLabels?: Labels;
  readonly apiUrls?: readonly string[];
  /** The disk from an earlier run. */
  readonly disk?: SimulatedDisk;
}

/** The address of a peer that belongs to no mesh. */
export const PENDING_ADDRESS = "127.0.0.77";

const ownEntries = new WeakMap<SimulatedDisk, Entry>();

export type FixturePeer = Awaited<ReturnType<typeof startPeer>>;

/** The admitted members, shared by all peers of a fixture. */
class Members implements MembersPort {
  readonly #ids = new Set<NodeId>();
  readonly #certified = new Map<NodeId, string>();
  readonly #changed = new Emitter<void>((error) => {
    throw error;
  });

  has(id: NodeId): boolean {
    return this.#ids.has(id);
  }

  all(): readonly NodeId[] {
    return [...this.#ids];
  }

  observe(listener: () => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  admit(id: NodeId): void {
    this.#ids.add(id);
    this.#changed.emit();
  }

  isCertified(id: NodeId, name: string): boolean {
    return this.#certified.get(id) === name;
  }

  certify(id: NodeId, name: string): void {
    this.#certified.set(id, name);
    this.#changed.emit();
  }

  revoke(id: NodeId): void {
    this.#ids.delete(id);
    this.#changed.emit();
  }
}

async function startPeer(
  hub: SimulatedNetwork,
  members: Members,
  id: NodeId,
  { disk, ...options }: PeerOptions & { readonly disk: SimulatedDisk },
  seed: number,
) {
  const addressBook = new AddressBook();
  const random = seededRandom(seed);
  const errors: string[] = [];
  const logger = { ...silentLogger, error: (_fields: object, message: string) => errors.push(message) };
  const { network, gossip, clock } = hub.createPeer(id, { addressBook, logger });
  const components = { network, gossip, clock, random, logger };
  const signer = simulatedSigner(id);
  const membership = new Membership({ ...components, gater: openGater, signer }, { bootEpoch: 1 });
  const documents = new Documents({
    ...components,
    store: new SimulatedStore({ disk }),
    reachablePeers: () => network.status().connections.map(({ peer }) => peer),
  });
  const log = new EventLog(components, {
    file: ":memory:",
    maxEvents: 1_000,
    maxAgeMs: 1e12,
    minEvents: 0,
    maxBytes: 2 ** 24,
  });
  const eventService = new Events({ ...components, log }, { self: id, manifests: [manifest] });
  const events = eventService.of(manifest);
  const metrics = new MetricsExchange(
    {
      ...components,
      signer,
      memberCount: () => membership.size,
      isMember: (member) => members.has(member),
    },
    { bootEpoch: 1 },
  );
  const ownEntryFile = {
    read: async () => ownEntries.get(disk),
    set: async (entry: Entry) => void ownEntries.set(disk, entry),
  };
  const directory = new NodeDirectory({ documents, logger, members, ownEntryFile, signer });
  const roster = createRoster(
    { directory, documents, members, membership, addressBook, metrics, logger },
    { self: id },
  );
  const watch = createMeshWatch(
    { ...components, membership, documents, events, nameOf: (node) => roster.nameOf(node) },
    { self: id },
  );
  const name = options.name ?? "raspberrypi";
  const registration = selfRegistration(
    { ...components, directory, documents, events, board: async () => board },
    {
      name,
      firstLabels: async () => options.firstLabels ?? {},
      version: "1.0.0",
      bootEpoch: 1,
      apiUrls: () => options.apiUrls ?? ["http://127.0.0.1:8080"],
    },
  );
  const nodes = createNodes(
    {
      ...components,
      addressBook,
      directory,
      discovery: undefined,
      documents,
      members,
      isPending: async (address) => address === PENDING_ADDRESS,
      reservedHostNames: () => ["some-app.local"],
      membership,
      metrics,
      events,
      partition: () => watch.partition(),
      clockBehindByMs: () => 0,
      toMultiaddrs: async (address) => (address.startsWith("/") ? [address] : []),
    },
    { version: "1.0.0", bootEpoch: 1, startedAtMs: clock.now(), name },
  );
  const services = [log, documents, eventService, metrics, membership, network, roster, watch, registration];
  for (const service of services) await service.start(new AbortController().signal);
  return {
    id,
    network,
    nodes,
    directory,
    documents,
    metrics,
    addressBook,
    watch,
    registration,
    disk,
    /** The errors in its log. */
    errors,
    names: () => nodes.list({ limit: 100, sort: "name" }).items.map((node) => node.name),
    told: (type: string) =>
      log
        .after(0, { types: [type] }, 500)
        .map(({ event }) => event)
        .toReversed(),
    events: () => log.after(0, {}, 500).map(({ event: { type, node } }) => ({ type, node })),
  };
}

/** Peers with all of this package's dependencies, on a simulated network and a virtual clock. */
export class Fixture {
  readonly clock = new VirtualClock();
  readonly hub = new SimulatedNetwork({ clock: this.clock, random: seededRandom(1) }, { latencyMs: 2 });
  readonly peers: FixturePeer[] = [];
  readonly members = new Members();
  #seed = 10;

  async add(id: NodeId, options: PeerOptions = {}): Promise<FixturePeer> {
    this.members.admit(id);
    const seed = this.#seed++;
    const disk = new SimulatedDisk({ clock: this.clock, random: seededRandom(seed) });
    const peer = await startPeer(this.hub, this.members, id, { disk, ...options }, seed);
    this.peers.push(peer);
    await this.run(50);
    return peer;
  }

  /** Connects everyone with everyone. */
  async connectAll(): Promise<void> {
    for (const { network, addressBook } of this.peers) {
      for (const other of this.peers) {
        if (other.network === network) continue;
        addressBook.add(other.id, [this.hub.addressOf(other.id)]);
        if (network.self < other.id) void network.dial({ peer: other.id }, 1_000);
      }
    }
    await this.run(2_000);
  }

  async run(durationMs: number): Promise<void> {
    await this.clock.advance(durationMs);
  }

  /** Waits for something that takes virtual time. */
  async finish<T>(promise: Promise<T>): Promise<T> {
    let finished = false;
    const done = promise.finally(() => {
      finished = true;
    });
    done.catch(() => {
      // The caller gets the error from the returned promise.
    });
    for (let step = 0; !finished && step < 2_000; step++) await this.run(10);
    return done;
  }
}
