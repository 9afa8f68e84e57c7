import type { Collection } from "@pi-controller/document";
import { AddressBook } from "@pi-controller/mesh";
import { type LinkConditions, SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { type Random, seededRandom, silentLogger, sleep } from "@pi-controller/runtime";
import { MachineClock, VirtualClock } from "@pi-controller/runtime/testing";
import type { NodeId } from "@pi-controller/schema";
import { LockEngine } from "../engine.ts";
import type { AcquireRequest, Lease } from "../locks.ts";
import { LOCKS_METHOD } from "../protocol/names.ts";
import { defaultTiming, type LockTiming } from "../protocol/timing.ts";
import { isNewer, nodesOf, type VoterSet } from "../protocol/voter-set.ts";
import type { VoterStorage } from "../storage/storage.ts";
import { MemoryStorage } from "./memory-storage.ts";

export interface TestMachine {
  readonly id: NodeId;
  readonly clock: MachineClock;
  readonly disk: MemoryStorage;
  /** Its copy of the mesh document's collection. */
  readonly sets: Map<string, VoterSet>;
  /** Called when `shareSets` has changed it. */
  readonly setObservers: Set<() => void>;
  /** The members that it knows of; undefined for all. */
  members: readonly NodeId[] | undefined;
  isDiskBroken: boolean;
  boots: number;
  /** Undefined while it is off. */
  engine: LockEngine | undefined;
}

interface TestMeshOptions {
  readonly seed?: number;
  readonly timing?: Partial<LockTiming>;
  readonly links?: Partial<LinkConditions>;
  /** The longest time that a write takes. A crash meanwhile may or may not lose it. */
  readonly writeMs?: number;
}

const never = (): Promise<never> => new Promise(() => {});

/** Lock engines on a simulated network and a virtual clock. Membership is perfect about crashes, and blind to partitions. */
export class TestMesh {
  readonly clock = new VirtualClock();
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly machines = new Map<NodeId, TestMachine>();
  readonly events: { readonly type: string; readonly data: unknown }[] = [];
  readonly timing: LockTiming;
  readonly #writeMs: number;
  readonly #addresses = new AddressBook();

  /** The nodes are called `a`, `b` and so on, oldest first. */
  constructor(size: number, { links, seed = 1, timing, writeMs = 4 }: TestMeshOptions = {}) {
    this.random = seededRandom(seed);
    this.network = new SimulatedNetwork(this, { latencyMs: 1, ...links });
    this.timing = { ...defaultTiming, ...timing };
    this.#writeMs = writeMs;
    for (let index = 0; index < size; index++) this.add();
  }

  /** The newest set that any running peer knows. */
  get set(): VoterSet | undefined {
    let newest: VoterSet | undefined;
    for (const { engine } of this.machines.values()) if (isNewer(engine?.set, newest)) newest = engine?.set;
    return newest;
  }

  get voters(): readonly NodeId[] {
    return nodesOf(this.set?.voters ?? []).toSorted();
  }

  add(): NodeId {
    const id = String.fromCodePoint("a".charCodeAt(0) + this.machines.size);
    const parts = { clock: new MachineClock(this), disk: new MemoryStorage(), sets: new Map() };
    this.machines.set(id, {
      id,
      ...parts,
      setObservers: new Set(),
      members: undefined,
      isDiskBroken: false,
      boots: 0,
      engine: undefined,
    });
    this.#addresses.add(id, [this.network.addressOf(id)]);
    this.start(id);
    return id;
  }

  machine(id: NodeId): TestMachine {
    const machine = this.machines.get(id);
    if (machine === undefined) throw new Error(`There is no machine ${id}`);
    return machine;
  }

  at(id: NodeId): LockEngine {
    const { engine } = this.machine(id);
    if (engine === undefined) throw new Error(`${id} is off`);
    return engine;
  }

  /** @param catchUpMs how long it takes to catch up with the mesh */
  start(id: NodeId, catchUpMs = 0): void {
    const machine = this.machine(id);
    const components = { addressBook: this.#addresses, logger: silentLogger, clock: machine.clock };
    const { clock, network } = this.network.createPeer(id, components);
    const engine = new LockEngine(
      {
        clock,
        network,
        random: this.random,
        logger: silentLogger,
        bootEpoch: ++machine.boots,
        startedAtMs: clock.monotonic(),
        caughtUp: catchUpMs === 0 ? Promise.resolve() : sleep(clock, catchUpMs),
        membership: {
          all: () => this.#membersOf(machine),
          nameOf: (node) => node,
          stateOf: (node) => (this.machine(node).engine === undefined ? "dead" : "alive"),
          observe: () => () => {},
        },
        events: { emit: (type, { data }) => void this.events.push({ type, data }) },
        storage: this.#storageOf(machine),
        sets: collectionOf(machine),
        admissions: () =>
          this.#membersOf(machine).map((node) => ({
            node,
            issuedAt: new Date(node.charCodeAt(0)).toISOString(),
          })),
        hasMet: (node) => this.machine(node).members?.includes(id) ?? true,
        announceChange: () => {},
      },
      this.timing,
    );
    machine.engine = engine;
    network.handle(LOCKS_METHOD, (request) => engine.handle(request));
    void network.start(new AbortController().signal);
    engine.start();
  }

  /** Loses everything in memory, and restarts the monotonic clock. */
  crash(id: NodeId): void {
    const machine = this.machine(id);
    machine.engine = undefined;
    machine.setObservers.clear();
    this.network.kill(id);
    machine.clock.reboot({ wallMs: machine.clock.now() });
  }

  async stop(id: NodeId): Promise<void> {
    await this.run(this.at(id).stop());
    this.crash(id);
  }

  /** Gives every machine the records of all, as an exchange of documents does. */
  shareSets(): void {
    const records = [...this.machines.values()].flatMap(({ sets }) => [...sets]);
    for (const { setObservers, sets } of this.machines.values()) {
      for (const [key, set] of records) sets.set(key, set);
      for (const observer of setObservers) observer();
    }
  }

  /** Lets time pass until `work` has settled. */
  async run<T>(work: Promise<T>): Promise<T> {
    const progress = { isDone: false };
    const finish = () => {
      progress.isDone = true;
    };
    work.then(finish, finish);
    for (let stepMs = 1; !progress.isDone; stepMs = Math.min(stepMs + 1, 100))
      await this.clock.advance(stepMs);
    return work;
  }

  acquire(id: NodeId, request: Partial<AcquireRequest> = {}): Promise<Lease | undefined> {
    const defaults = { name: "door", ttlMs: 10_000, holder: id, waitMs: 0 };
    return this.run(this.at(id).acquirer.acquire({ ...defaults, ...request }));
  }

  /** Like `acquire`, for a lock that must be granted. */
  async hold(id: NodeId, request: Partial<AcquireRequest> = {}): Promise<Lease> {
    const lease = await this.acquire(id, request);
    if (lease === undefined) throw new Error(`${id} did not get the lock`);
    return lease;
  }

  renew(id: NodeId, lease: Lease): Promise<Lease | undefined> {
    return this.run(this.at(id).leases.renew(lease));
  }

  release(id: NodeId, lease: Lease): Promise<void> {
    return this.run(this.at(id).leases.release(lease));
  }

  #membersOf({ members }: TestMachine): readonly NodeId[] {
    return members ?? [...this.machines.keys()];
  }

  #storageOf(machine: TestMachine): VoterStorage {
    const { boots, disk } = machine;
    const isDead = () => machine.boots !== boots || machine.engine === undefined;
    const pause = () => sleep(machine.clock, (this.random.next() * this.#writeMs) / 2);
    return {
      load: () => disk.load(),
      async write(changes) {
        if (isDead()) return never();
        await pause();
        if (machine.isDiskBroken) throw new Error("EIO");
        await disk.write(changes);
        await pause();
      },
    };
  }
}

/** Records do not spread by themselves, so peers have to learn of sets from each other's replies. */
function collectionOf({ setObservers, sets: records }: TestMachine): Collection<VoterSet> {
  return {
    get: (id) => records.get(id),
    all: () => [...records.values()],
    put: async (id, set) => void records.set(id, set),
    delete: async (id) => void records.delete(id),
    observe(listener) {
      const observer = () => listener([]);
      setObservers.add(observer);
      return () => void setObservers.delete(observer);
    },
  };
}
